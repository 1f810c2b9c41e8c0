import type { Random } from '../../../env/random.ts';

const BYTES = 16;

/**
 * Generates a member id for a KIP-848 or share group: a version 4 UUID in Kafka's base64url form, never
 * starting with a dash.
 */
export function newMemberId(random: Random): string {
  for (;;) {
    const bytes = random.bytes(BYTES);
    bytes.writeUInt8((bytes.readUInt8(6) & 0x0f) | 0x40, 6);
    bytes.writeUInt8((bytes.readUInt8(8) & 0x3f) | 0x80, 8);
    const id = bytes.toString('base64url');
    if (!id.startsWith('-')) return id;
  }
}
