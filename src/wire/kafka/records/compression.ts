import { unreachable } from '../../../base/assert.ts';
import { DecompressionLimitError } from '../compression/errors.ts';
import { compressGzip, decompressGzip, gunzipChunks, withoutHeaderChecksum } from '../compression/gzip.ts';
import { compressLz4, decompressLz4, lz4Blocks, lz4Chunks } from '../compression/lz4-frame.ts';
import {
  compressXerial,
  decompressSnappy,
  snappyBlocks,
  snappyChunks,
} from '../compression/xerial-snappy.ts';
import { compressZstd, decompressZstd } from '../compression/zstd.ts';
import { unzstdChunks } from '../compression/zstd-chunks.ts';
import { measureFrame } from '../compression/zstd-frame.ts';
import type { CompressionName, Magic } from './batch.ts';

/** Default limit on the decompressed size of one batch. */
export const DEFAULT_UNCOMPRESSED_LIMIT_BYTES = 256 * 1024 * 1024;

/**
 * Compresses the records section of a batch. `magic` affects only LZ4 (its checksum in magic 0). `level`
 * applies to gzip (-1 to 9) and zstd; undefined selects the codec's default.
 */
export function compress(codec: CompressionName, bytes: Buffer, magic: Magic, level?: number): Buffer {
  switch (codec) {
    case 'none':
      return bytes;
    case 'gzip':
      return compressGzip(bytes, level);
    case 'snappy':
      return compressXerial(bytes);
    case 'lz4':
      return compressLz4(bytes, magic === 0);
    case 'zstd':
      return compressZstd(bytes, level);
    default:
      return unreachable(codec, 'codec');
  }
}

/**
 * Decompresses the records section of a batch. Throws `DecompressionError` for corrupt input, and its
 * subclass {@link DecompressionLimitError} if the output would exceed `limitBytes`. Declared sizes are
 * checked before allocating.
 */
export function decompress(
  codec: CompressionName,
  bytes: Buffer,
  magic: Magic,
  limitBytes = DEFAULT_UNCOMPRESSED_LIMIT_BYTES,
): Buffer {
  switch (codec) {
    case 'none':
      return bytes;
    case 'gzip':
      return decompressGzip(bytes, limitBytes);
    case 'snappy':
      return decompressSnappy(bytes, limitBytes);
    case 'lz4':
      return decompressLz4(bytes, limitBytes, magic === 0);
    case 'zstd':
      return decompressZstd(bytes, limitBytes);
    default:
      return unreachable(codec, 'codec');
  }
}

/** Size of a decompressed chunk, which takes a millisecond or two to scan. */
const CHUNK_BYTES = 128 * 1024;

/**
 * A gzip stream does not declare its block count. Up to this size it decompresses quickly even with tiny
 * blocks.
 */
const SMALL_GZIP_BYTES = 128 * 1024;
/** Far more blocks than a producer writes for a small batch. */
const MANY_BLOCKS = 256;

/** Whether the number of blocks makes decompression slow, however small the output. */
export function hasManyBlocks(codec: CompressionName, bytes: Buffer): boolean {
  if (codec === 'none') return false;
  if (codec === 'gzip') return bytes.length > SMALL_GZIP_BYTES;
  if (codec === 'zstd') return hasManyZstdBlocks(bytes);
  const blocks = (codec === 'snappy' ? snappyBlocks(bytes) : lz4Blocks(bytes))[Symbol.iterator]();
  for (let count = 0; count < MANY_BLOCKS; count++) if (blocks.next().done === true) return false;
  return true;
}

function hasManyZstdBlocks(bytes: Buffer): boolean {
  let count = 0;
  for (let at = 0; at < bytes.length && count < MANY_BLOCKS; ) {
    const frame = measureFrame(bytes, at);
    count += 1 + frame.blockCount;
    at = frame.end;
  }
  return count >= MANY_BLOCKS;
}

/**
 * Like {@link decompress}, but in chunks, so that large output needs little memory. A chunk is valid until
 * the next is requested. Blocks without output yield empty chunks, because they cost time too.
 *
 * Only `isStrict` verifies gzip's header checksum and zstd's content checksum, because logs can contain batches
 * with wrong ones. The batch CRC protects stored bytes.
 */
export function* decompressInChunks(
  codec: CompressionName,
  bytes: Buffer,
  magic: Magic,
  limitBytes: number,
  isStrict = false,
): Generator<Buffer, void> {
  let total = 0;
  for (const chunk of chunksOf(codec, bytes, magic, limitBytes, isStrict)) {
    if (codec !== 'none') total += chunk.length;
    if (total > limitBytes) throw new DecompressionLimitError(limitBytes);
    let at = 0;
    do {
      yield chunk.subarray(at, at + CHUNK_BYTES);
      at += CHUNK_BYTES;
    } while (at < chunk.length);
  }
}

function chunksOf(
  codec: CompressionName,
  bytes: Buffer,
  magic: Magic,
  limitBytes: number,
  isStrict: boolean,
): Iterable<Buffer> {
  switch (codec) {
    case 'none':
      return [bytes];
    case 'gzip':
      return gunzipChunks(
        isStrict ? bytes : withoutHeaderChecksum(bytes),
        Math.min(limitBytes, DEFAULT_UNCOMPRESSED_LIMIT_BYTES),
      );
    case 'snappy':
      return snappyChunks(bytes, limitBytes);
    case 'lz4':
      return lz4Chunks(bytes, magic === 0);
    case 'zstd':
      return unzstdChunks(bytes, isStrict);
    default:
      return unreachable(codec, 'codec');
  }
}
