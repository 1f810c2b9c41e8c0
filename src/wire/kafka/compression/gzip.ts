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
  return (mayReuse ? reusedCompressor.get()?.(bytes) : undefined) ?? gzipSync(bytes, { level });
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

/**
 * Decompresses in chunks, each valid until the next. A runtime without zlib's stream handle, such as a browser,
 * returns one chunk of at most `oneStepLimitBytes`.
 */
export function gunzipChunks(bytes: Buffer, oneStepLimitBytes: number): Iterable<Buffer> {
  if (reusedGzip.get() === undefined) return [decompressGzip(bytes, oneStepLimitBytes)];
  return newDecompressor().chunks(bytes);
}
