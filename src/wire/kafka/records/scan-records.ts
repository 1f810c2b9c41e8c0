import type { Steps } from '../../../base/steps.ts';
import { DecompressionLimitError } from '../compression/errors.ts';
import { isStoredLz4 } from '../compression/lz4-frame.ts';
import { BATCH_OVERHEAD, type CompressionName, type RecordBatch } from './batch.ts';
import { decompress, decompressInChunks, hasManyBlocks } from './compression.ts';
import { decompressBorrowed } from './decompress-borrowed.ts';
import { isJavaReadable, isJavaReadableInSteps } from './java-readable.ts';
import { RecordScanner, type ScannedRecord } from './record-scanner.ts';
import { RecordWalk } from './record-walk.ts';
import { rawBody } from './records.ts';

/** Maximum body size to decompress in one step. Covers typical batches and is quick. */
const SMALL_BODY_BYTES = 2 * 1024 * 1024;
/** LZ4 sizes are known only in whole blocks, which can be this large. */
const SMALL_LZ4_BYTES = 4 * 1024 * 1024;
/** No batch is decompressed further in one step. */
export const ONE_STEP_LIMIT_BYTES: number = SMALL_LZ4_BYTES;
/** Approximate throughput of decompressing and scanning in chunks. */
const BYTES_PER_US = 100;
/** Approximate throughput of one-shot decompression, which is faster, and of scanning records. */
const BYTES_AT_ONCE_PER_US = 300;
const RECORDS_PER_US = 20;
/** Fixed cost per chunk, which may be a nearly empty block. */
const CHUNK_US = 20;

export interface RecordVisitor {
  /** Set for batches that are not stored yet. See {@link decompressInChunks}. */
  readonly isStrict?: boolean;
  visit(record: ScannedRecord): void;
  /** Called if Java's consumer may be unable to decompress the batch. */
  onUnreadableByJava?(): void;
}

/**
 * Passes all records of a magic 2 batch to `visitor`, in order. A small batch needs no steps. A batch that is
 * large, compressed or not, takes many steps with little memory, each yielding its approximate microseconds.
 * Returns the cost of the last step. Throws {@link InvalidRecordError} for a malformed record, and the errors
 * of `compression.ts`. `visitor` must not scan another batch, because small batches share their memory.
 */
export function scanRecords(
  batch: RecordBatch,
  limitBytes: number,
  visitor: RecordVisitor,
): number | Steps<number> {
  const count = batch.count ?? 0;
  const codec = batch.compression;
  if (codec === 'none' && batch.sizeInBytes === batch.buffer.length && batch.sizeInBytes <= SMALL_BODY_BYTES)
    return scanBody(batch.buffer, BATCH_OVERHEAD, count, visitor);
  const raw = rawBody(batch);
  const isSmall = maySkipSteps(batch, raw);
  // Stored blocks are slices of the batch, which one-shot decompression would copy twice.
  const isStored = isSmall && codec === 'lz4' && isStoredLz4(raw);
  const small = isSmall && !isStored ? bodyWithin(codec, raw, limitBytes) : undefined;
  if (small === undefined) return scanInChunks(batch, limitBytes, visitor, isStored);
  const tookUs = scanBody(small, 0, count, visitor);
  if (visitor.onUnreadableByJava && !isJavaReadable(codec, raw, small)) visitor.onUnreadableByJava();
  return tookUs + (batch.isCompressed ? small.length / BYTES_AT_ONCE_PER_US : 0);
}

function scanBody(body: Buffer, start: number, count: number, visitor: RecordVisitor): number {
  const scanner = new RecordScanner(body, count, start);
  while (scanner.next()) visitor.visit(scanner);
  return count / RECORDS_PER_US;
}

function* scanInChunks(
  batch: RecordBatch,
  limitBytes: number,
  visitor: RecordVisitor,
  isStored: boolean,
): Steps<number> {
  const count = batch.count ?? 0;
  const walk = new RecordWalk(count);
  const raw = rawBody(batch);
  let bodyBytes = 0;
  let largestChunkBytes = 0;
  for (const chunk of decompressInChunks(batch.compression, raw, batch.magic, limitBytes, visitor.isStrict)) {
    bodyBytes += chunk.length;
    largestChunkBytes = Math.max(largestChunkBytes, chunk.length);
    walk.give(chunk);
    while (walk.next()) visitor.visit(walk);
    if (!isStored) yield CHUNK_US + chunk.length / BYTES_PER_US;
  }
  walk.finish();
  if (
    visitor.onUnreadableByJava &&
    !(yield* isJavaReadableInSteps(batch.compression, raw, bodyBytes, largestChunkBytes))
  )
    visitor.onUnreadableByJava();
  return isStored ? count / RECORDS_PER_US : 0;
}

/**
 * The decompressed records of a batch that {@link scanRecords} decompresses in one step, given a limit of at least
 * {@link ONE_STEP_LIMIT_BYTES}. Undefined for other batches. The result is valid until the next call of either.
 */
export function smallBody(batch: RecordBatch): Buffer | undefined {
  const raw = rawBody(batch);
  return maySkipSteps(batch, raw) ? bodyWithin(batch.compression, raw, ONE_STEP_LIMIT_BYTES) : undefined;
}

function smallBytesOf(codec: CompressionName): number {
  return codec === 'lz4' ? SMALL_LZ4_BYTES : SMALL_BODY_BYTES;
}

function maySkipSteps({ compression, sizeInBytes }: RecordBatch, raw: Buffer): boolean {
  return sizeInBytes <= smallBytesOf(compression) && !hasManyBlocks(compression, raw);
}

function bodyWithin(codec: CompressionName, raw: Buffer, maxBytes: number): Buffer | undefined {
  if (codec === 'none') return raw;
  const limitBytes = Math.min(maxBytes, smallBytesOf(codec));
  try {
    return decompressBorrowed(codec, raw, limitBytes) ?? decompress(codec, raw, 2, limitBytes);
  } catch (error) {
    if (error instanceof DecompressionLimitError) return undefined;
    throw error;
  }
}
