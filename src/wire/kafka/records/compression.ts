import { gunzipSync, gzipSync } from 'node:zlib';
import { unreachable } from '../../../base/assert.ts';
import { DecompressionError, DecompressionLimitError } from '../compression/errors.ts';
import { gunzipChunks } from '../compression/gzip-chunks.ts';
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

/** What one batch may unpack to when the caller sets no limit of its own. */
export const DEFAULT_UNCOMPRESSED_LIMIT_BYTES = 256 * 1024 * 1024;

/**
 * Packs the records part of a batch. `magic` matters for LZ4 alone (its checksum in magic 0), `level` for gzip (-1 to
 * 9) and zstd; undefined is the codec's own.
 */
export function compress(codec: CompressionName, bytes: Buffer, magic: Magic, level?: number): Buffer {
  switch (codec) {
    case 'none':
      return bytes;
    case 'gzip':
      return gzipSync(bytes, level === undefined ? undefined : { level });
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
 * Unpacks the records part of a batch. Throws {@link DecompressionError} for damaged bytes and its subclass
 * {@link DecompressionLimitError} for what would grow past `limitBytes`; sizes announced by the input are
 * checked before memory is taken for them.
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

/** Unpacked bytes that come at a time: they are walked over in a millisecond or two. */
const CHUNK_BYTES = 128 * 1024;

/** A gzip stream does not tell how many blocks it has; of so many bytes even the smallest are soon unpacked. */
const SMALL_GZIP_BYTES = 128 * 1024;
/** Many more than a producer makes of what is soon unpacked. */
const MANY_BLOCKS = 256;

/** Whether there are so many blocks that they take long to be unpacked, however little comes out. */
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
 * As {@link decompress}, piece by piece: what comes out may be large, and takes no memory. A piece is good until the next
 * one is asked for. There is one for every block at least, for each takes its time: some are empty.
 */
export function* decompressInChunks(
  codec: CompressionName,
  bytes: Buffer,
  magic: Magic,
  limitBytes: number,
): Generator<Buffer, void> {
  let total = 0;
  for (const chunk of chunksOf(codec, bytes, magic, limitBytes)) {
    if (codec !== 'none') total += chunk.length;
    if (total > limitBytes) throw new DecompressionLimitError(limitBytes);
    let at = 0;
    do {
      yield chunk.subarray(at, at + CHUNK_BYTES);
      at += CHUNK_BYTES;
    } while (at < chunk.length);
  }
}

function chunksOf(codec: CompressionName, bytes: Buffer, magic: Magic, limitBytes: number): Iterable<Buffer> {
  switch (codec) {
    case 'none':
      return [bytes];
    case 'gzip':
      return gunzipChunks(bytes);
    case 'snappy':
      return snappyChunks(bytes, limitBytes);
    case 'lz4':
      return lz4Chunks(bytes, magic === 0);
    case 'zstd':
      return unzstdChunks(bytes);
    default:
      return unreachable(codec, 'codec');
  }
}

function decompressGzip(bytes: Buffer, limitBytes: number): Buffer {
  try {
    return gunzipSync(bytes, { maxOutputLength: Math.max(limitBytes, 1) });
  } catch (error) {
    if (error instanceof RangeError && (error as NodeJS.ErrnoException).code === 'ERR_BUFFER_TOO_LARGE') {
      throw new DecompressionLimitError(limitBytes);
    }
    throw new DecompressionError('gzip stream is damaged', { cause: error });
  }
}
