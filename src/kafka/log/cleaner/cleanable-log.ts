import { CorruptBatchError } from '../../../wire/kafka/records/errors.ts';
import type { FileComputation } from '../common/file-io.ts';
import type { LogConfig } from '../common/log-config.ts';
import type { LogDirFailures } from '../common/log-dir-failures.ts';
import { collectAborted, findUnknownOutcome, verifyAborted } from '../local/aborted-transactions.ts';
import type { HotTail } from '../local/hot-tail.ts';
import type { LocalLog } from '../local/local-log.ts';
import type { LogOffsets } from '../local/log-offsets.ts';
import type { ProducerStateManager } from '../producer/producer-state-manager.ts';
import type { LogSegment } from '../segment/segment.ts';
import type { Segments } from '../segment/segments.ts';
import type { AbortedTransactionEntry } from '../segment/transaction-index.ts';
import type { LastRecordOfProducer } from './batch-filter.ts';
import type { Cleaning } from './cleaning.ts';

export interface CleanableLogDependencies {
  readonly local: LocalLog;
  readonly offsets: LogOffsets;
  readonly producers: ProducerStateManager;
  readonly failures: LogDirFailures;
  readonly hotTail: HotTail;
  readonly isClosed: () => boolean;
}

/** The log changed so that the cleaning cannot continue. The next cleaning starts over. */
export class CleaningAbortedError extends Error {
  override name = 'CleaningAbortedError';
}

/** The log cleaner's view of one log. */
export class CleanableLog {
  private readonly local: LocalLog;
  private readonly deps: CleanableLogDependencies;
  /**
   * Whether every assigned replica has the log up to its high watermark. The partition sets this when the controller has given
   * it a role; until then nothing is known about the other replicas.
   */
  isFullyReplicated: () => boolean = () => false;

  constructor(deps: CleanableLogDependencies) {
    this.local = deps.local;
    this.deps = deps;
  }

  get config(): LogConfig {
    return this.local.config;
  }

  get logDir(): string {
    return this.local.logDir;
  }

  get directory(): string {
    return this.local.directory;
  }

  get logStartOffset(): number {
    return this.deps.offsets.logStart;
  }

  get logEndOffset(): number {
    return this.local.logEndOffset;
  }

  get lastStableOffset(): number {
    return this.deps.offsets.lastStable;
  }

  get segments(): Segments {
    return this.local.segments;
  }

  /** Every offset below this has been cleaned at least once. Undefined before the first cleaning. */
  get cleanedOffset(): number | undefined {
    return this.local.cleanedOffset;
  }

  set cleanedOffset(offset: number) {
    this.local.cleanedOffset = offset;
  }

  /** Changes when the log is truncated or closed, which invalidates earlier reads. */
  get generation(): number {
    return this.deps.isClosed() ? -1 : this.local.truncations;
  }

  /** Like {@link Segments.range}, but returns no segments for an empty range. */
  segmentsIn(from: number, to: number): LogSegment[] {
    return from >= to ? [] : this.local.segments.range(from, to);
  }

  /** The segments from the one that contains `offset`, excluding the active segment. */
  inactiveSegmentsFrom(offset: number): LogSegment[] {
    return this.segmentsIn(offset, this.local.segments.active.baseOffset);
  }

  lastRecordsOfProducers(): Map<bigint, LastRecordOfProducer> {
    return this.deps.producers.lastRecords();
  }

  *abortedTransactions(from: number, to: number): FileComputation<AbortedTransactionEntry[]> {
    yield* verifyAborted(this.local.segments, from, to);
    const unknown = findUnknownOutcome(this.local.segments, from, to);
    if (unknown !== undefined) throw unknown.error;
    return collectAborted(this.local.segments, from, to);
  }

  /** Flushes the segments before a base offset. Ends early only if the log is closed or `isWanted` returns false. */
  flush(upTo: number, isWanted: () => boolean): Promise<void> {
    return this.local.flusher.flushForCleaning(upTo, isWanted);
  }

  syncCleaned(segment: LogSegment): Promise<void> {
    return this.local.flusher.syncAside(segment);
  }

  /** Creates a `.cleaned` segment, which readers do not see yet. */
  createCleaned(baseOffset: number): LogSegment {
    return this.local.createCleaned(baseOffset);
  }

  /** Splits a segment whose offsets overflow its index (KAFKA-6264). */
  *split(segment: LogSegment): Cleaning<void> {
    const { pieces, lostBytes } = yield* this.local.splitIntoSegments(segment);
    if (lostBytes === 0) {
      yield* this.replace(pieces, [segment]);
      return;
    }
    for (const chunk of pieces) this.discardCleaned(chunk);
    throw new CorruptBatchError(`segment ${segment.baseOffset} has ${lostBytes} bytes after a damaged batch`);
  }

  /**
   * Discards a partly written segment. If the log is closed, its files are removed with the directory or at
   * the next start.
   */
  discardCleaned(segment: LogSegment): void {
    if (this.deps.isClosed() || this.isOffline) segment.release();
    else this.guard('remove a half-written segment', () => segment.remove());
  }

  /**
   * Replaces `old` with the finished segments, atomically for readers and crash-safe, or discards the new
   * segments.
   */
  *replace(segments: readonly LogSegment[], old: readonly LogSegment[]): Cleaning<void> {
    const { local } = this;
    const what = 'swap in cleaned segments';
    let isDecided = false;
    try {
      yield { kind: 'wait', what, work: () => local.flusher.syncNames() };
      if (old.some((segment) => !local.segments.all.includes(segment))) {
        throw new CleaningAbortedError(`segments of ${this.directory} were deleted during the cleaning`);
      }
      isDecided = true;
    } finally {
      if (!isDecided) for (const segment of segments) this.discardCleaned(segment);
    }
    const removeOld = (): void => {
      // The hot tail may hold removed records and positions in the old files.
      this.deps.hotTail.clear();
      local.discard(old);
      const bases = new Set(segments.map(({ baseOffset }) => baseOffset));
      const gone = old.map(({ baseOffset }) => baseOffset).filter((baseOffset) => !bases.has(baseOffset));
      local.removeLater([], this.deps.producers.snapshots.markAllDeleted(gone));
    };
    // The swap is half done, so any error that is not retried takes the directory offline.
    const work = () =>
      this.deps.failures.guardAsync(this.logDir, `${what} in ${this.directory}`, () =>
        local.replaceSegments(segments, removeOld),
      );
    yield { kind: 'wait', what, work };
  }

  get isOffline(): boolean {
    return this.deps.failures.isOffline(this.logDir);
  }

  /**
   * Runs the cleaner's disk I/O. A disk error takes the log directory offline, except when file descriptors
   * run out: then the cleaning starts over.
   */
  guard<T>(what: string, action: () => T): T {
    return this.deps.failures.guardRepeatable(this.logDir, `${what} in ${this.directory}`, action);
  }

  /** Like {@link CleanableLog.guard}, and keeps the files open until the action ends. */
  whileOpen<T>(what: string, action: () => Promise<T>): Promise<T> {
    return this.local.whileOpen(() =>
      this.deps.failures.guardRepeatableAsync(this.logDir, `${what} in ${this.directory}`, action),
    );
  }
}
