import { DecompressionLimitError } from '../compression/errors.ts';
import { isStoredLz4 } from '../compression/lz4-frame.ts';
import type { RecordBatch } from './batch.ts';
import { decompressInChunks, hasManyBlocks } from './compression.ts';
import { RecordScanner, type ScannedRecord } from './record-scanner.ts';
import { RecordWalk } from './record-walk.ts';
import { batchBody, rawBody } from './records.ts';

/** Maximum body size to decompress in one step. Covers typical batches and is quick. */
const SMALL_BODY_BYTES = 2 * 1024 * 1024;
/** LZ4 sizes are known only in whole blocks, which can be this large. */
const SMALL_LZ4_BYTES = 4 * 1024 * 1024;
/** Approximate throughput of decompressing and scanning in chunks. */
const BYTES_PER_US = 100;
/** Approximate throughput of one-shot decompression, which is faster, and of scanning records. */
const BYTES_AT_ONCE_PER_US = 300;
const RECORDS_PER_US = 20;
/** Fixed cost per chunk, which may be a nearly empty block. */
const CHUNK_US = 20;

/**
 * Passes all records of a magic 2 batch to `visit`, in order. A small batch takes one step. A batch that is
 * large, compressed or not, takes many steps with little memory, each yielding its approximate microseconds.
 * Returns the cost of the last step. Throws {@link InvalidRecordError} for a malformed record, and the errors
 * of `compression.ts`.
 */
export function* scanRecords(
  batch: RecordBatch,
  limitBytes: number,
  visit: (record: ScannedRecord) => void,
): Generator<number, number> {
  const count = batch.count ?? 0;
  const smallBytes = batch.compression === 'lz4' ? SMALL_LZ4_BYTES : SMALL_BODY_BYTES;
  const isSmall = batch.sizeInBytes <= smallBytes && !hasManyBlocks(batch.compression, rawBody(batch));
  // Stored blocks are slices of the batch, which one-shot decompression would copy twice.
  const isStored = isSmall && batch.compression === 'lz4' && isStoredLz4(rawBody(batch));
  const small = isSmall && !isStored ? bodyWithin(batch, Math.min(limitBytes, smallBytes)) : undefined;
  if (small !== undefined) {
    const scanner = new RecordScanner(small, count);
    while (scanner.next()) visit(scanner);
    return count / RECORDS_PER_US + (batch.isCompressed ? small.length / BYTES_AT_ONCE_PER_US : 0);
  }
  const walk = new RecordWalk(count);
  for (const chunk of decompressInChunks(batch.compression, rawBody(batch), batch.magic, limitBytes)) {
    walk.give(chunk);
    while (walk.next()) visit(walk);
    if (!isStored) yield CHUNK_US + chunk.length / BYTES_PER_US;
  }
  walk.finish();
  return isStored ? count / RECORDS_PER_US : 0;
}

function bodyWithin(batch: RecordBatch, limitBytes: number): Buffer | undefined {
  try {
    return batchBody(batch, limitBytes);
  } catch (error) {
    if (error instanceof DecompressionLimitError) return undefined;
    throw error;
  }
}
