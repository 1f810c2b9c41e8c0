/** TLS 1.3 record protection (RFC 8446, 5.2 and 7.3), for operations that Node has no API for. */
import { createHmac } from 'node:crypto';

export const TAG_BYTES = 16;
const NONCE_BYTES = 12;

type Aead = 'aes-128-gcm' | 'aes-256-gcm' | 'chacha20-poly1305';

const SUITES = new Map<string, { cipher: Aead; hash: string; keyBytes: number }>([
  ['TLS_AES_128_GCM_SHA256', { cipher: 'aes-128-gcm', hash: 'sha256', keyBytes: 16 }],
  ['TLS_AES_256_GCM_SHA384', { cipher: 'aes-256-gcm', hash: 'sha384', keyBytes: 32 }],
  ['TLS_CHACHA20_POLY1305_SHA256', { cipher: 'chacha20-poly1305', hash: 'sha256', keyBytes: 32 }],
]);

export interface TrafficKeys {
  readonly cipher: Aead;
  readonly key: Buffer;
  /** The nonce of the first record. */
  readonly nonce: Buffer;
}

/** Undefined for an unknown cipher suite. */
export function trafficKeys(suiteName: string, secret: Buffer): TrafficKeys | undefined {
  const suite = SUITES.get(suiteName);
  if (suite === undefined) return undefined;
  return {
    cipher: suite.cipher,
    key: expandLabel(suite.hash, secret, 'key', suite.keyBytes),
    nonce: expandLabel(suite.hash, secret, 'iv', NONCE_BYTES),
  };
}

/** The secret in a line of the `keylog` event, if the line has this label. */
export function secretIn(line: Buffer, label: string): Buffer | undefined {
  const [name, , secret] = line.toString('latin1').trim().split(' ');
  return name === label && secret !== undefined ? Buffer.from(secret, 'hex') : undefined;
}

/** HKDF-Expand-Label with an empty context, for at most one hash length of output. */
function expandLabel(hash: string, secret: Buffer, label: string, length: number): Buffer {
  const name = Buffer.from(`tls13 ${label}`);
  const info = Buffer.concat([Buffer.of(0, length, name.length), name, Buffer.of(0)]);
  return createHmac(hash, secret).update(info).update(Buffer.of(1)).digest().subarray(0, length);
}
