import { batchAt, type RecordBatch } from '../../../wire/kafka/records/batch.ts';
import { type FileComputation, readAt } from '../common/file-io.ts';
import type { LogSegment } from '../segment/segment.ts';
import { unlessDamaged } from '../segment/segment-damage.ts';
import type { Segments } from '../segment/segments.ts';
import type { AbortedTransactionEntry } from '../segment/transaction-index.ts';

/** The aborted transactions that overlap [startOffset, upperBound). */
export function collectAborted(
  segments: Segments,
  startOffset: number,
  upperBound: number,
): AbortedTransactionEntry[] {
  const found: AbortedTransactionEntry[] = [];
  let segment = segments.floor(startOffset);
  while (segment !== undefined && !segment.transactionIndex.collect(startOffset, upperBound, found)) {
    segment = segments.higher(segment.baseOffset);
  }
  return found;
}

/**
 * A transaction index has no checksum. This compares the entries that {@link collectAborted} would use with the first batch
 * and the marker of their transactions, once after they were loaded. Throws CorruptBatchError for a difference.
 */
export function* verifyAborted(
  segments: Segments,
  startOffset: number,
  upperBound: number,
): FileComputation<void> {
  for (let segment = segments.floor(startOffset); segment !== undefined; segment = segments.after(segment)) {
    const { transactionIndex, cuts } = segment;
    for (const { producerId, firstOffset, lastOffset } of transactionIndex.unverified(
      startOffset,
      upperBound,
    )) {
      for (const offset of [firstOffset, lastOffset]) {
        const batch = yield* unlessDamaged(intactBatchWith(segments.floor(offset), offset));
        segments.checkPresent(segment);
        // Retention, compaction or damage may have left nothing to compare with.
        if (batch === undefined) continue;
        if (batch.producerId === producerId && batch.isControl === (offset === lastOffset)) continue;
        const reason = `its transaction index does not match the batch at offset ${offset}`;
        throw segment.failedRead(cuts, lastOffset, reason);
      }
    }
    if (transactionIndex.collect(startOffset, upperBound, [])) return;
  }
}

function* intactBatchWith(
  segment: LogSegment | undefined,
  offset: number,
): FileComputation<RecordBatch | undefined> {
  const place = segment && (yield* segment.locate(offset));
  if (segment === undefined || place === undefined) return undefined;
  const batch = batchAt(yield* readAt(segment.records, place.position, place.bytes), 0);
  return batch?.isValid() === true && batch.baseOffset <= offset ? batch : undefined;
}
