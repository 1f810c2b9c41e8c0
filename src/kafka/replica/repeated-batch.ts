import type { TimeSlicer } from '../../base/time-slicer.ts';
import { batchesIn, type RecordBatch } from '../../wire/kafka/records/batch.ts';
import type { UnifiedLog } from '../log/unified-log.ts';

/** The default buffer size of the Java producer. */
const SEARCHED_BYTES = 32 * 1024 * 1024;
/** A range is read from its oldest offset, so a larger one is abandoned in favor of its newer part. */
const MAX_RANGE_BYTES = 4 * 1024 * 1024;
/** Maximum number of bytes read for one request. */
const MAX_READ_BYTES = 4 * SEARCHED_BYTES;
const BATCH_US = 2;
const READ_BYTES = 256 * 1024;

/** Whether the log has later sequences from the batch's producer, so the batch may be a retry. */
export function isOvertaken(
  log: UnifiedLog,
  { producerId, producerEpoch, lastSequence }: RecordBatch,
): boolean {
  const known = log.activeProducers().find((each) => each.producerId === producerId);
  return known?.producerEpoch === producerEpoch && lastSequence < known.lastSequence;
}

/**
 * Searches backwards from the log end for an identical batch, one offset range at a time. While a request is
 * stuck at a former leader, the Java producer can send any number of later batches to the new one, so no
 * fixed number of remembered batches is enough. Later sequences alone do not prove that this batch was
 * written, because an unknown producer may start at any sequence.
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
