import { constants, createGunzip, createGzip, gunzipSync, gzipSync } from 'node:zlib';
import { OptionalModule } from '../../../base/optional-module.ts';
import { isErrorOf } from '../../../base/realm.ts';
import { NOT_DECODED } from './decode-buffer.ts';
import { DecompressionError, DecompressionLimitError } from './errors.ts';
import { checkedDecompressor, ReusedZlib } from './reused-zlib.ts';

/** Above this size, creating a context is a small part of the work. */
const MAX_REUSED_BYTES = 8 * 1024;

const reusedCompressor = new OptionalModule('node:zlib', () => {
  const stream = new ReusedZlib({ createStream: createGzip, finish: constants.Z_FINISH, needsReset: true });
  const output = Buffer.allocUnsafeSlow(2 * MAX_REUSED_BYTES);
  const compress = (bytes: Buffer): Buffer | undefined => {
    const length = stream.process(bytes, output, output.length - 1);
    return length === NOT_DECODED ? undefined : Buffer.from(output.subarray(0, length));
  };
  for (const sample of [Buffer.alloc(100, 'first'), Buffer.alloc(200, 'second')])
    if (!compress(sample)?.equals(gzipSync(sample))) throw new Error('a reused stream gave a wrong result');
  return compress;
});

export function compressGzip(bytes: Buffer, level: number = constants.Z_DEFAULT_COMPRESSION): Buffer {
  const mayReuse = level === constants.Z_DEFAULT_COMPRESSION && bytes.length <= MAX_REUSED_BYTES;
  const member = (mayReuse ? reusedCompressor.get()?.(bytes) : undefined) ?? gzipSync(bytes, { level });
  // zlib names the operating system in this byte of the header. With 3 (Unix), the header is the same everywhere.
  member[9] = 3;
  return member;
}

function newDecompressor(): ReusedZlib {
  return new ReusedZlib({ createStream: createGunzip, finish: constants.Z_FINISH, needsReset: true });
}

export const reusedGzip: OptionalModule<ReusedZlib> = new OptionalModule('node:zlib', () =>
  checkedDecompressor(newDecompressor(), gzipSync),
);

export function decompressGzip(bytes: Buffer, limitBytes: number): Buffer {
  try {
    return gunzipSync(bytes, { maxOutputLength: Math.max(limitBytes, 1) });
  } catch (error) {
    if (isErrorOf(error, RangeError) && (error as NodeJS.ErrnoException).code === 'ERR_BUFFER_TOO_LARGE') {
      throw new DecompressionLimitError(limitBytes);
    }
    throw new DecompressionError('gzip stream is damaged', { cause: error });
  }
}

const HEADER_BYTES = 10;
const FLAGS_AT = 3;
const Flag = { headerChecksum: 2, extra: 4, name: 8, comment: 16 } as const;

/** Removes the first member's header checksum (RFC 1952, 2.3), because zlib always verifies it. */
export function withoutHeaderChecksum(bytes: Buffer): Buffer {
  const flags = bytes[FLAGS_AT] ?? 0;
  if ((flags & Flag.headerChecksum) === 0 || bytes.length < HEADER_BYTES + 2) return bytes;
  let at = HEADER_BYTES;
  if ((flags & Flag.extra) !== 0) at += 2 + bytes.readUInt16LE(at);
  for (const text of [Flag.name, Flag.comment]) {
    if ((flags & text) === 0) continue;
    const end = bytes.indexOf(0, at);
    if (end < 0) return bytes;
    at = end + 1;
  }
  const copy = Buffer.concat([bytes.subarray(0, at), bytes.subarray(at + 2)]);
  copy[FLAGS_AT] = flags & ~Flag.headerChecksum;
  return copy;
}

/**
 * Decompresses in chunks, each valid until the next. A runtime without zlib's stream handle, such as a browser,
 * returns one chunk of at most `oneStepLimitBytes`.
 */
export function gunzipChunks(bytes: Buffer, oneStepLimitBytes: number): Iterable<Buffer> {
  if (reusedGzip.get() === undefined) return [decompressGzip(bytes, oneStepLimitBytes)];
  return newDecompressor().chunks(bytes);
}
