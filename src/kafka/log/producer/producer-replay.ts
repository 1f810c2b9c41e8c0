import { MalformedError } from '../../../base/malformed-error.ts';
import type { RecordBatch } from '../../../wire/kafka/records/batch.ts';
import type { FileComputation } from '../common/file-io.ts';
import { scanBatches } from '../segment/batch-scan.ts';
import { hasRaisedOffset } from '../segment/intact-batches.ts';
import type { LogSegment } from '../segment/segment.ts';
import type { Segments } from '../segment/segments.ts';
import { MARKER_BYTES, originalOf } from '../segment/skipped-batches.ts';
import { UNKNOWN_OUTCOME } from '../segment/transaction-index.ts';
import type { ProducerStateManager } from './producer-state-manager.ts';

/** Bytes replayed per turn on a running broker: about 2,000 of the smallest batches. */
const STEP_BYTES = 128 * 1024;

export interface ReplayOptions {
  readonly logStartOffset: number;
  readonly lastOffset: number;
  readonly messageFormatMagic: number;
  readonly cleanShutdown?: boolean;
}

/**
 * Rebuilds producer state up to an offset by replaying from the last snapshot at or before it. Takes
 * snapshots at the start of the last two segments and at the end.
 */
export function* replayProducers(
  state: ProducerStateManager,
  segments: Segments,
  options: ReplayOptions,
): FileComputation<void> {
  const { lastOffset } = options;
  const last = segments.count > 0 ? segments.active.baseOffset : undefined;
  const beforeLast = last === undefined ? undefined : segments.lower(last)?.baseOffset;
  const snapshotAt = [beforeLast, last, lastOffset].filter((offset) => offset !== undefined);
  const neverHadProducers = state.snapshots.latest === undefined && options.cleanShutdown === true;
  if (options.messageFormatMagic < 2 || neverHadProducers) {
    // The log has no idempotent producers. Empty snapshots avoid a scan, now and after a truncation.
    for (const offset of snapshotAt) {
      state.mapEndOffset = offset;
      state.takeSnapshot(true);
    }
    return;
  }
  const hadNone = state.isEmpty && state.mapEndOffset >= lastOffset;
  state.truncateAndReload(options.logStartOffset, lastOffset);
  // The snapshot may list producers that have since expired, and only the log has their later state.
  const nothingToFind = hadNone && state.isEmpty;
  if (lastOffset > state.mapEndOffset && !nothingToFind) {
    for (const segment of segments.range(state.mapEndOffset, lastOffset)) {
      const start = Math.max(segment.baseOffset, state.mapEndOffset, options.logStartOffset);
      state.mapEndOffset = start;
      if (snapshotAt.includes(segment.baseOffset)) state.takeSnapshot(true);
      yield* replaySegment(segment, { from: start, to: lastOffset }, (batch) => state.replay(batch));
    }
  }
  state.mapEndOffset = lastOffset;
  state.takeSnapshot(true);
}

/** Computes the producer state at an offset, without changing `present` or any file. */
export function* producersAt(
  present: ProducerStateManager,
  segments: Segments,
  offsets: { readonly logStart: number; readonly highWatermark: number },
  to: number,
): FileComputation<ProducerStateManager> {
  const state = present.earlier(Math.min(offsets.logStart, to), to);
  const from = state.mapEndOffset;
  state.mapEndOffset = to;
  if (from === to || (present.isEmpty && state.isEmpty)) return state;
  const { highWatermark } = offsets;
  const replay = (batch: RecordBatch): void => {
    // Drop replicated transactions now, or they would accumulate and slow down the turn in which the log is
    // truncated.
    if (state.replay(batch) !== undefined && batch.lastOffset < highWatermark)
      state.onHighWatermark(highWatermark);
  };
  let isWhole = true;
  for (const segment of segments.range(from, to))
    if (!(yield* replaySegment(segment, { from, to }, replay, STEP_BYTES))) isWhole = false;
  if (!isWhole) restoreOpenTransactions(state, present, segments);
  return state;
}

/**
 * After a replay that may have missed markers, takes the open transactions from what the log knew before the damage. Those that
 * are neither open now nor aborted later were committed, so no later marker must decide them.
 */
function restoreOpenTransactions(
  state: ProducerStateManager,
  present: ProducerStateManager,
  segments: Segments,
): void {
  const to = state.mapEndOffset;
  const aborted = segments
    .range(to, Number.POSITIVE_INFINITY)
    .flatMap(({ transactionIndex }) => [...transactionIndex.all()]);
  const later = [...aborted.filter(({ lastOffset }) => lastOffset >= to), ...present.openTransactions];
  const open = later.filter(({ firstOffset }) => firstOffset < to);
  if (open.every(({ producerId }) => producerId !== UNKNOWN_OUTCOME)) state.openTransactions = open;
}

/** Returns false if damage may have hidden a marker. */
function* replaySegment(
  segment: LogSegment,
  { from, to }: { readonly from: number; readonly to: number },
  replay: (batch: RecordBatch) => void,
  chunkBytes?: number,
): FileComputation<boolean> {
  const { records, sizeBytes, cuts } = segment;
  let next = Math.max(from, segment.baseOffset);
  let isStopped = false;
  let isWhole = true;
  const visit = (found: RecordBatch): boolean => {
    const isDamaged = found.sizeInBytes === MARKER_BYTES && !found.isValid();
    const batch = isDamaged ? originalOf(found.bytes(), { from: next, to: Number.POSITIVE_INFINITY }) : found;
    if (next < to && (batch === undefined || hasRaisedOffset(batch, next))) isWhole = false;
    if (batch === undefined) return true;
    isStopped = batch.lastOffset >= to;
    if (isStopped) return false;
    next = batch.nextOffset;
    replay(batch);
    return true;
  };
  let end: number | undefined;
  try {
    const position = (yield* segment.locate(from))?.position ?? sizeBytes;
    end = yield* scanBatches(records, { from: position, to: sizeBytes }, visit, chunkBytes);
  } catch (error) {
    // After damage, the replay continues with the next segment, so that the log can still be loaded and truncated.
    if (!(error instanceof MalformedError)) throw error;
  }
  // An unreadable block may be readable later. The replica would then look intact, with a wrong state of its transactions.
  if (records.readError !== undefined && !isStopped && end !== sizeBytes && next < to)
    throw segment.failedRead(cuts, next, 'the state of its producers cannot be read');
  return isWhole && (isStopped || end === sizeBytes || next >= to);
}
