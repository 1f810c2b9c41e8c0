import { ByteWriter } from '../../../src/base/byte-writer.ts';
import type { CoordinatorCodec } from '../../../src/kafka/coordinator/shard.ts';

/** The key and value that a coordinator stores for a record. */
export function encodeRecord<R>(
  codec: CoordinatorCodec<R>,
  record: NoInfer<R>,
): { key: Buffer; value: Buffer | null } {
  const [key, value] = [new ByteWriter(), new ByteWriter()];
  codec.write(record, key, value);
  return { key: key.toBuffer(), value: value.length === 0 ? null : value.toBuffer() };
}
