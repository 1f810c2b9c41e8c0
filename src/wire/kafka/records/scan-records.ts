import { DecompressionLimitError } from '../compression/errors.ts';
import { isStoredLz4 } from '../compression/lz4-frame.ts';
import type { RecordBatch } from './batch.ts';
import { decompressInChunks, hasManyBlocks } from './compression.ts';
import { RecordScanner, type ScannedRecord } from './record-scanner.ts';
import { RecordWalk } from './record-walk.ts';
import { batchBody, rawBody } from './records.ts';

/** Up to here a body is unpacked at once: what producers send as a rule, and soon done. */
const SMALL_BODY_BYTES = 2 * 1024 * 1024;
/** LZ4 tells sizes in whole blocks, which may be as long as this. */
const SMALL_LZ4_BYTES = 4 * 1024 * 1024;
/** About as many bytes are unpacked and walked over in a microsecond. */
const BYTES_PER_US = 100;
/** Likewise where all is unpacked at once, which is quicker, and of records that are walked over. */
const BYTES_AT_ONCE_PER_US = 300;
const RECORDS_PER_US = 20;
/** What a piece takes besides, which may be a block of next to nothing. */
const CHUNK_US = 20;

/**
 * Shows all records of a magic 2 batch to `visit`, in order. A small batch takes one step; a large one, or one that is
 * large when it is unpacked, many, each of which yields how many microseconds it took, about, and no memory to speak of.
 * Gives how many the last one took.
 * Throws {@link InvalidRecordError} for what is no record and the errors of `compression.ts`.
 */
export function* scanRecords(
  batch: RecordBatch,
  limitBytes: number,
  visit: (record: ScannedRecord) => void,
): Generator<number, number> {
  const count = batch.count ?? 0;
  const smallBytes = batch.compression === 'lz4' ? SMALL_LZ4_BYTES : SMALL_BODY_BYTES;
  const isSmall = batch.sizeInBytes <= smallBytes && !hasManyBlocks(batch.compression, rawBody(batch));
  // Its pieces are the batch's own bytes, which unpacking at once would copy twice.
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
