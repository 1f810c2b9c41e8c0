import { blockDecoders, MAX_INPUT_BYTES, MAX_OUTPUT_BYTES } from '../compression/block-decoders.ts';
import { NOT_DECODED } from '../compression/decode-buffer.ts';
import { reusedGzip } from '../compression/gzip.ts';
import { decodeLz4Frame } from '../compression/lz4-frame.ts';
import { decodeXerial } from '../compression/xerial-snappy.ts';
import { decompressZstdBorrowed } from '../compression/zstd.ts';
import type { CompressionName } from './batch.ts';

let gzipOutput: Buffer | undefined;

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
  if (codec === 'gzip') {
    gzipOutput ??= Buffer.allocUnsafeSlow(MAX_OUTPUT_BYTES + 1);
    return outputOf(gzipOutput, reusedGzip.get()?.process(bytes, gzipOutput, capacityBytes));
  }
  const decoders = blockDecoders.get();
  const decode = codec === 'lz4' ? decodeLz4Frame : decodeXerial;
  return decoders && outputOf(decoders.output, decode(bytes, decoders, capacityBytes));
}

function outputOf(output: Buffer, length = NOT_DECODED): Buffer | undefined {
  return length === NOT_DECODED ? undefined : output.subarray(0, length);
}
