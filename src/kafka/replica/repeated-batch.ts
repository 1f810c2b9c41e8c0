import type { TimeSlicer } from '../../base/time-slicer.ts';
import { batchesIn, type RecordBatch } from '../../wire/kafka/records/batch.ts';
import type { UnifiedLog } from '../log/unified-log.ts';

/** As much as Java's producer has room for by default. */
const SEARCHED_BYTES = 32 * 1024 * 1024;
/** A stretch is read from its old end: a longer one is given up for its newer part. */
const MAX_RANGE_BYTES = 4 * 1024 * 1024;
/** One request makes the broker read no more than this. */
const MAX_READ_BYTES = 4 * SEARCHED_BYTES;
const BATCH_US = 2;
const READ_BYTES = 256 * 1024;

/** Whether the log has later records of the batch's producer: it may be one that is sent again. */
export function isOvertaken(
  log: UnifiedLog,
  { producerId, producerEpoch, lastSequence }: RecordBatch,
): boolean {
  const known = log.activeProducers().find((each) => each.producerId === producerId);
  return known?.producerEpoch === producerEpoch && lastSequence < known.lastSequence;
}

/**
 * Looks for the very same batch near the end of the log, a stretch of offsets at a time. While one request waits at a former leader,
 * Java's producer sends any number of later batches to the new one, so no count of remembered ones is enough. That later
 * sequences are there does not prove that this one is: a producer that a log does not know may begin with any.
 */
export async function findRepeated(
  log: UnifiedLog,
  sent: RecordBatch,
  pace: TimeSlicer,
): Promise<RecordBatch | undefined> {
  const { crc, producerId, baseSequence } = sent;
  let [searchedBytes, readBytes] = [0, 0];
  let [to, offsets] = [log.logEndOffset, 1];
  while (to > log.logStartOffset && searchedBytes < SEARCHED_BYTES && readBytes < MAX_READ_BYTES) {
    let from = Math.max(log.logStartOffset, to - offsets);
    let bytes = 0;
    const isTooLong = (): boolean => offsets > 1 && bytes > MAX_RANGE_BYTES;
    for await (const batch of batchesBetween(log, from, to)) {
      if (batch.crc === crc && batch.producerId === producerId && batch.baseSequence === baseSequence)
        return batch;
      bytes += batch.sizeInBytes;
      if (isTooLong()) break;
      from = Math.min(from, batch.baseOffset);
      pace.spend(BATCH_US);
      if (pace.isSpent) await pace.nextTurn();
    }
    readBytes += bytes;
    if (isTooLong()) offsets = Math.ceil(offsets / 8);
    else {
      searchedBytes += bytes;
      to = from;
      if (bytes < MAX_RANGE_BYTES / 4) offsets *= 2;
    }
  }
  return undefined;
}

async function* batchesBetween(log: UnifiedLog, from: number, to: number): AsyncGenerator<RecordBatch> {
  for (let next = from; next < to; ) {
    const startOffset = next;
    const { chunks } = await log.readAsync({
      startOffset,
      maxBytes: READ_BYTES,
      isolation: 'log-end',
      minOneMessage: true,
    });
    for (const batch of chunks.flatMap((chunk) => [...batchesIn(chunk)])) {
      if (next >= to) return;
      yield batch;
      next = batch.nextOffset;
    }
    if (next <= startOffset) return;
  }
}
