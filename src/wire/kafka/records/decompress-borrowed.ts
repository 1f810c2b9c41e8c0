import { constants, createGunzip, gzipSync } from 'node:zlib';
import { OptionalModule } from '../../../base/optional-module.ts';
import { DecodeBuffer, NOT_DECODED } from '../compression/decode-buffer.ts';
import { decodeLz4Frame } from '../compression/lz4-frame.ts';
import { checkedDecompressor, ReusedZlib } from '../compression/reused-zlib.ts';
import { decodeXerial } from '../compression/xerial-snappy.ts';
import { decompressZstdBorrowed } from '../compression/zstd.ts';
import type { CompressionName } from './batch.ts';

const MAX_INPUT_BYTES = 512 * 1024;
const MAX_OUTPUT_BYTES = 2 * 1024 * 1024;

export const reusedGzip: OptionalModule<ReusedZlib> = new OptionalModule('node:zlib', () =>
  checkedDecompressor(
    new ReusedZlib({ createStream: createGunzip, finish: constants.Z_FINISH, needsReset: true }),
    gzipSync,
  ),
);

let shared: DecodeBuffer | undefined;

/**
 * Decompresses the records section of a typical magic 2 batch into memory that all calls share. The result is
 * valid until a codec is used again. For input that is large, damaged or uses a rare format feature, it returns
 * undefined, and `compression.ts` must decide. It may also throw that module's errors; its own limit is 2 MiB.
 */
export function decompressBorrowed(
  codec: Exclude<CompressionName, 'none'>,
  bytes: Buffer,
  limitBytes: number,
): Buffer | undefined {
  if (bytes.length === 0 || bytes.length > MAX_INPUT_BYTES) return undefined;
  const capacityBytes = Math.min(limitBytes, MAX_OUTPUT_BYTES);
  if (codec === 'zstd') return decompressZstdBorrowed(bytes, capacityBytes);
  if (codec === 'lz4') return outputOf(decodeLz4Frame(bytes, sharedBuffer(), capacityBytes));
  if (codec === 'snappy') return outputOf(decodeXerial(bytes, sharedBuffer(), capacityBytes));
  return outputOf(reusedGzip.get()?.process(bytes, sharedBuffer().bytes, capacityBytes) ?? NOT_DECODED);
}

function sharedBuffer(): DecodeBuffer {
  shared ??= new DecodeBuffer(MAX_OUTPUT_BYTES, MAX_INPUT_BYTES);
  return shared;
}

function outputOf(length: number): Buffer | undefined {
  return length === NOT_DECODED ? undefined : sharedBuffer().bytes.subarray(0, length);
}
