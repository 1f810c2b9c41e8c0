import { MalformedError } from '../../../base/malformed-error.ts';
import { batchAt, batchesIn, type RecordBatch } from '../../../wire/kafka/records/batch.ts';
import { type FileComputation, readAt } from '../common/file-io.ts';
import type { LogSegment } from '../segment/segment.ts';
import { unlessDamaged } from '../segment/segment-damage.ts';
import type { Segments } from '../segment/segments.ts';
import { type AbortedTransactionEntry, UNKNOWN_OUTCOME } from '../segment/transaction-index.ts';

/** Small transactions are close together, and reading their batches one by one would take far longer than the fetch. */
const READ_AHEAD_BYTES = 256 * 1024;
const MAX_KEPT_HEADERS = 10_000;

type Header = Pick<RecordBatch, 'producerId' | 'isControl'>;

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

/** Where the first transaction with an unknown outcome in [startOffset, upperBound) begins, and the error for its readers. */
export function findUnknownOutcome(
  segments: Segments,
  startOffset: number,
  upperBound: number,
): { readonly firstOffset: number; readonly error: Error } | undefined {
  const entry = collectAborted(segments, startOffset, upperBound).find(
    ({ producerId }) => producerId === UNKNOWN_OUTCOME,
  );
  if (entry === undefined) return undefined;
  const segment = segments.floor(entry.lastOffset) ?? segments.active;
  return { firstOffset: entry.firstOffset, error: segment.noteUnknownOutcome(entry) };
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
  const headers = new Map<number, Header>();
  for (let segment = segments.floor(startOffset); segment !== undefined; segment = segments.after(segment)) {
    const { transactionIndex, cuts } = segment;
    for (const { producerId, firstOffset, lastOffset } of transactionIndex.unverified(
      startOffset,
      upperBound,
    )) {
      if (producerId === UNKNOWN_OUTCOME) continue;
      for (const offset of [firstOffset, lastOffset]) {
        const matches = (header: Header | undefined): boolean =>
          header?.producerId === producerId && header.isControl === (offset === lastOffset);
        // Only a difference needs the batch's checksum, to tell whether the index or the batch is damaged.
        if (matches(headers.get(offset))) continue;
        const batch = yield* unlessDamaged(intactBatchWith(segments.floor(offset), offset, headers));
        segments.checkPresent(segment);
        // Retention, compaction or damage may have left nothing to compare with.
        if (batch === undefined || matches(batch)) continue;
        const reason = `its transaction index does not match the batch at offset ${offset}`;
        throw segment.failedRead(cuts, lastOffset, reason);
      }
    }
    if (transactionIndex.collect(startOffset, upperBound, [])) return;
  }
}

/** Also adds the transactional batches that follow it to `headers`, by their base offsets. */
function* intactBatchWith(
  segment: LogSegment | undefined,
  offset: number,
  headers: Map<number, Header>,
): FileComputation<RecordBatch | undefined> {
  const place = segment && (yield* segment.locate(offset));
  if (segment === undefined || place === undefined) return undefined;
  const batch = batchAt(yield* readAt(segment.records, place.position, place.bytes), 0);
  // Compaction removes aborted batches and keeps their entries, so reading ahead for those would find nothing.
  if (batch?.isValid() !== true || batch.baseOffset > offset) return undefined;
  if (headers.size > MAX_KEPT_HEADERS) headers.clear();
  const from = place.position + place.bytes;
  const length = Math.min(READ_AHEAD_BYTES, segment.sizeBytes - from);
  if (length > 0) keepHeaders(yield* readAt(segment.records, from, length), headers);
  return batch;
}

function keepHeaders(bytes: Buffer, headers: Map<number, Header>): void {
  try {
    for (const batch of batchesIn(bytes)) {
      if (!batch.isTransactional) continue;
      headers.set(batch.baseOffset, { producerId: batch.producerId, isControl: batch.isControl });
    }
  } catch (error) {
    // A batch without a kept header is looked up, which reports the damage if it is in the way.
    if (!(error instanceof MalformedError)) throw error;
  }
}
