import { MUCH_MEMORY, type Steps } from '../../../base/steps.ts';
import { DecompressionLimitError } from '../compression/errors.ts';
import type { CompressionName, Magic } from './batch.ts';
import { compress, decompress, decompressInChunks, hasManyBlocks } from './compression.ts';
import { type CompressorOptions, compressorOf } from './compressors.ts';

/** Maximum bytes compressed, decompressed or copied without yielding. Covers typical batches and is quick. */
export const AT_ONCE_BYTES = 2 * 1024 * 1024;
/** Approximate throughput of decompressing and recompressing. */
export const RECOMPRESSED_BYTES_PER_US = 30;
const DECOMPRESSED_BYTES_PER_US = 100;
/** Approximate throughput of copying into untouched memory. */
const COPIED_BYTES_PER_US = 1000;
/** Fixed cost per chunk, which may be a nearly empty block. */
const CHUNK_US = 20;

/** Like {@link decompress}, but in steps. */
export function* decompressInSteps(
  codec: CompressionName,
  bytes: Buffer,
  magic: Magic,
  limitBytes: number,
): Steps<Buffer> {
  try {
    if (!hasManyBlocks(codec, bytes))
      return decompress(codec, bytes, magic, Math.min(limitBytes, AT_ONCE_BYTES));
  } catch (error) {
    if (!(error instanceof DecompressionLimitError) || limitBytes <= AT_ONCE_BYTES) throw error;
  }
  const parts: Buffer[] = [];
  let total = 0;
  for (const chunk of decompressInChunks(codec, bytes, magic, limitBytes)) {
    parts.push(Buffer.from(chunk));
    yield CHUNK_US + chunk.length / DECOMPRESSED_BYTES_PER_US;
    if (total <= AT_ONCE_BYTES && total + chunk.length > AT_ONCE_BYTES) yield MUCH_MEMORY;
    total += chunk.length;
  }
  return yield* joinInSteps(parts);
}

/** Like {@link compress}, but in steps, with input and output in parts. */
export function* compressInSteps(
  parts: readonly Buffer[],
  options: CompressorOptions,
): Steps<readonly Buffer[]> {
  const { codec, magic, level } = options;
  if (codec === 'none') return parts;
  if (lengthOf(parts) <= AT_ONCE_BYTES) return [compress(codec, Buffer.concat(parts), magic, level)];
  return yield* compressChunks(parts, options, Number.POSITIVE_INFINITY);
}

/**
 * Compresses chunks into the parts of one stream, stopping once it exceeds the limit. A chunk need only be
 * valid until the next.
 */
export function* compressChunks(
  chunks: Iterable<Buffer>,
  options: CompressorOptions,
  limitBytes: number,
): Steps<Buffer[]> {
  const compressor = compressorOf(options);
  const parts: Buffer[] = [];
  const block = Buffer.allocUnsafe(compressor.blockBytes);
  let filled = 0;
  let compressedBytes = 0;
  for (const chunk of chunks) {
    for (let at = 0; at < chunk.length; ) {
      const count = chunk.copy(block, filled, at);
      at += count;
      filled = (filled + count) % block.length;
      if (filled > 0) break;
      const compressed = compressor.pack(block);
      parts.push(compressed);
      compressedBytes += compressed.length;
      if (compressedBytes > limitBytes) return parts;
      yield block.length / RECOMPRESSED_BYTES_PER_US;
    }
    yield CHUNK_US + Math.min(chunk.length, block.length) / DECOMPRESSED_BYTES_PER_US;
  }
  if (filled > 0) parts.push(compressor.pack(block.subarray(0, filled)));
  const [head, tail] = compressor.ends();
  return [head, ...parts, tail];
}

/** Like `Buffer.concat`, but in steps. */
export function* joinInSteps(parts: readonly Uint8Array[]): Steps<Buffer> {
  const whole = Buffer.allocUnsafe(lengthOf(parts));
  let at = 0;
  yield* eachSlice(parts, (slice) => {
    whole.set(slice, at);
    at += slice.length;
  });
  return whole;
}

/** Passes all bytes in order to `visit`, which should be about as fast as a copy. */
export function* eachSlice(parts: readonly Uint8Array[], visit: (slice: Uint8Array) => void): Steps<void> {
  let ofStep = 0;
  for (const part of parts) {
    for (let at = 0; at < part.length; at += AT_ONCE_BYTES) {
      if (ofStep >= AT_ONCE_BYTES) {
        yield ofStep / COPIED_BYTES_PER_US;
        ofStep = 0;
      }
      const slice = part.subarray(at, at + AT_ONCE_BYTES);
      visit(slice);
      ofStep += slice.length;
    }
  }
}

function lengthOf(parts: readonly Uint8Array[]): number {
  return parts.reduce((sum, { length }) => sum + length, 0);
}
