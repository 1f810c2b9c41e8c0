import { assert } from '../../../base/assert.ts';
import { getOrPut } from '../../../base/collections.ts';
import { MalformedError } from '../../../base/malformed-error.ts';
import { isOutOfDescriptors } from '../../../base/out-of-descriptors.ts';
import type { Clock } from '../../../env/clock.ts';
import type { Log } from '../../../env/log.ts';
import type { RecordBatch } from '../../../wire/kafka/records/batch.ts';
import { type BatchHeader, headerOf } from '../common/batch-header.ts';
import { type ActiveProducer, type LogOffsetMetadata, offsetOnly } from '../common/log-types.ts';
import { InMemoryProducerSnapshots } from './in-memory-producer-snapshots.ts';
import { decodeProducerSnapshot, encodeProducerSnapshot } from './producer-snapshot.ts';
import type { ProducerSnapshotFiles } from './producer-snapshot-files.ts';
import { ProducerStateEntry } from './producer-state-entry.ts';

/** Longer than clients keep retrying a batch. */
const IDLE_AFTER_MS = 600_000;

export interface CompletedTransaction {
  readonly producerId: bigint;
  readonly firstOffset: number;
  /** Offset of the marker. */
  readonly lastOffset: number;
  /** The start of the oldest transaction that is still open, or else the offset after the marker. */
  readonly lastStableOffset: number;
  readonly aborted: boolean;
}

export type OpenTransaction = Pick<CompletedTransaction, 'producerId' | 'firstOffset'>;

interface UnreplicatedTransaction {
  readonly firstOffset: LogOffsetMetadata;
  readonly lastOffset: number;
}

/**
 * Minimum time that a producer is kept after loading, so that its retries are recognized whatever their
 * timestamps.
 */
const KNOWN_AFTER_LOAD_MS = 3_600_000;

/**
 * Tracks the idempotent and transactional producers of one partition: their last sequences and epochs, open
 * transactions, and the snapshots that save a restart from reading the whole log.
 *
 * States of a transaction: open -> (marker appended) unreplicated -> (high watermark past the marker)
 * removed. The first offset of the oldest remaining transaction limits what read_committed consumers see.
 */
export class ProducerStateManager {
  private readonly clock: Clock;
  private readonly log: Log;
  private readonly expirationMs: () => number;
  private producers = new Map<bigint, ProducerStateEntry>();
  /** Keyed by first offset, which only grows, so the first entry is the oldest. */
  private open = new Map<number, LogOffsetMetadata>();
  private unreplicated = new Map<number, UnreplicatedTransaction>();
  readonly snapshots: ProducerSnapshotFiles;
  private readonly memorySnapshots = new InMemoryProducerSnapshots();
  private lastSnapshotOffset = 0;
  /** When a snapshot was loaded. Idle time before then is not known for certain. */
  private loadedMs = 0;
  /** The state covers the log up to this offset. */
  mapEndOffset = 0;

  constructor(
    snapshots: ProducerSnapshotFiles,
    options: { readonly clock: Clock; readonly log: Log; readonly expirationMs: () => number },
  ) {
    this.clock = options.clock;
    this.log = options.log;
    this.expirationMs = options.expirationMs;
    this.snapshots = snapshots;
  }

  /** Called after an append of `bytes` that ends at `offset`, once its producers are updated. */
  appended(offset: number, bytes: number): void {
    this.mapEndOffset = offset;
    this.memorySnapshots.appended(bytes, offset, this.producers);
  }

  get isEmpty(): boolean {
    return this.producers.size === 0 && this.unreplicated.size === 0;
  }

  entry(producerId: bigint): ProducerStateEntry | undefined {
    return this.producers.get(producerId);
  }

  hasOpenTransaction(producerId: bigint): boolean {
    return this.producers.get(producerId)?.currentTransactionFirstOffset !== undefined;
  }

  /** Oldest first. They are set where damage has hidden markers from a replay. */
  get openTransactions(): OpenTransaction[] {
    const open = [...this.producers.values()].flatMap(
      ({ producerId, currentTransactionFirstOffset: firstOffset }) =>
        firstOffset === undefined ? [] : { producerId, firstOffset },
    );
    return open.sort((a, b) => a.firstOffset - b.firstOffset);
  }

  set openTransactions(open: readonly OpenTransaction[]) {
    for (const entry of this.producers.values()) entry.currentTransactionFirstOffset = undefined;
    for (const { producerId, firstOffset } of open)
      getOrPut(
        this.producers,
        producerId,
        () => new ProducerStateEntry(producerId),
      ).currentTransactionFirstOffset = firstOffset;
    this.listOpenTransactions();
  }

  private listOpenTransactions(): void {
    this.open = new Map(
      this.openTransactions.map(({ firstOffset }) => [firstOffset, offsetOnly(firstOffset)]),
    );
  }

  active(): ActiveProducer[] {
    return [...this.producers.values()].map((entry) => ({
      producerId: entry.producerId,
      producerEpoch: entry.producerEpoch,
      lastSequence: entry.lastSequence,
      lastTimestamp: entry.lastTimestamp,
      coordinatorEpoch: entry.coordinatorEpoch,
      currentTxnStartOffset: entry.currentTransactionFirstOffset ?? -1,
    }));
  }

  /** The last record of each producer, which compaction must keep so that the state can be rebuilt. */
  lastRecords(): Map<bigint, { lastDataOffset: number; producerEpoch: number }> {
    const records = new Map<bigint, { lastDataOffset: number; producerEpoch: number }>();
    for (const { producerId, lastOffset, producerEpoch } of this.producers.values()) {
      records.set(producerId, { lastDataOffset: lastOffset, producerEpoch });
    }
    return records;
  }

  /** First offset of the oldest transaction that is open or whose marker is not yet replicated. */
  get firstUnstableOffset(): LogOffsetMetadata | undefined {
    let first = this.oldestOpen();
    if (this.unreplicated.size === 0) return first;
    for (const { firstOffset } of this.unreplicated.values()) {
      if (first === undefined || firstOffset.messageOffset < first.messageOffset) first = firstOffset;
    }
    return first;
  }

  private oldestOpen(): LogOffsetMetadata | undefined {
    return this.open.size === 0 ? undefined : this.open.values().next().value;
  }

  onHighWatermark(highWatermark: number): void {
    if (this.unreplicated.size > 0) this.forgetReplicated(highWatermark);
  }

  private forgetReplicated(offset: number): void {
    for (const [firstOffset, transaction] of this.unreplicated) {
      if (transaction.lastOffset < offset) this.unreplicated.delete(firstOffset);
    }
  }

  /** Updates the state for a batch that is now in the log. Returns the transaction that it ended. */
  apply(
    batch: BatchHeader,
    segmentBaseOffset = -1,
    positionInSegment = -1,
  ): CompletedTransaction | undefined {
    if (!batch.hasProducerId) return undefined;
    const { producerId, baseOffset } = batch;
    let entry = this.producers.get(producerId);
    if (entry === undefined) {
      entry = new ProducerStateEntry(producerId);
      this.producers.set(producerId, entry);
    }
    const firstOffset = entry.currentTransactionFirstOffset;
    entry.apply(batch);
    entry.lastSeenMs = this.clock.monotonicMs();
    // This includes a marker without data, which changes neither the last stable offset nor the transaction index.
    if (entry.currentTransactionFirstOffset === firstOffset) return undefined;
    if (firstOffset !== undefined) return this.complete(firstOffset, batch);
    this.open.set(baseOffset, { messageOffset: baseOffset, segmentBaseOffset, positionInSegment });
    return undefined;
  }

  private complete(
    firstOffset: number,
    { producerId, baseOffset: lastOffset, marker }: BatchHeader,
  ): CompletedTransaction {
    const start = this.open.get(firstOffset);
    assert(start !== undefined, () => `no open transaction begins at ${firstOffset}`);
    this.open.delete(firstOffset);
    this.unreplicated.set(firstOffset, { firstOffset: start, lastOffset });
    const lastStableOffset = this.oldestOpen()?.messageOffset ?? lastOffset + 1;
    return { producerId, firstOffset, lastOffset, lastStableOffset, aborted: marker?.type === 'ABORT' };
  }

  /** Like {@link apply}, for a batch read from the log. An unreadable marker ends no transaction and stays there. */
  replay(batch: RecordBatch): CompletedTransaction | undefined {
    if (!batch.hasProducerId) return undefined;
    try {
      return this.apply(headerOf(batch));
    } catch (error) {
      if (!(error instanceof MalformedError)) throw error;
      this.log.warn(`Skipping a control batch at offset ${batch.baseOffset}: ${error.message}`);
      return undefined;
    }
  }

  /** Writes a snapshot of the current state, unless one exists. */
  takeSnapshot(sync: boolean): void {
    if (this.mapEndOffset <= this.lastSnapshotOffset) return;
    this.snapshots.write(this.mapEndOffset, encodeProducerSnapshot(this.producers.values()), sync);
    this.lastSnapshotOffset = this.mapEndOffset;
    this.memorySnapshots.clear();
  }

  /** Like {@link takeSnapshot}, for the state at the time of the call. Resolves when it is written; a flush syncs it. */
  async takeSnapshotAsync(): Promise<void> {
    if (this.mapEndOffset <= this.lastSnapshotOffset) return;
    const written = this.snapshots.writeAsync(
      this.mapEndOffset,
      encodeProducerSnapshot(this.producers.values()),
    );
    this.lastSnapshotOffset = this.mapEndOffset;
    this.memorySnapshots.clear();
    await written;
  }

  /**
   * Like {@link takeSnapshotAsync}, at a roll. Skips the snapshot if no file descriptor is free (the roll may
   * have taken the last); replay then starts from an earlier one.
   */
  async takeSnapshotIfPossible(): Promise<void> {
    try {
      await this.takeSnapshotAsync();
    } catch (error) {
      if (!isOutOfDescriptors(error)) throw error;
    }
  }

  /** Restores the last snapshot at or before `logEndOffset`. The caller replays the rest. */
  truncateAndReload(logStartOffset: number, logEndOffset: number): void {
    this.removeSnapshotsOutside(logStartOffset, logEndOffset);
    if (logEndOffset === this.mapEndOffset) {
      this.onLogStartOffset(logStartOffset);
      return;
    }
    this.clear();
    this.loadLatestSnapshot(logStartOffset);
  }

  /**
   * Returns a separate state, loaded from the last snapshot at or before an offset, for replay and
   * {@link adopt}. It must not take snapshots, because it shares this state's files.
   */
  earlier(logStartOffset: number, offset: number): ProducerStateManager {
    const { clock, log, expirationMs, snapshots } = this;
    const state = new ProducerStateManager(snapshots, { clock, log, expirationMs });
    const memorySnapshot = this.memorySnapshots.floor(offset);
    const noted = memorySnapshot === undefined ? snapshots.all : [...snapshots.all, memorySnapshot.offset];
    state.mapEndOffset = logStartOffset;
    for (const at of noted.filter((each) => each > logStartOffset && each <= offset).sort((a, b) => b - a)) {
      try {
        state.load(
          decodeProducerSnapshot(at === memorySnapshot?.offset ? memorySnapshot.state : snapshots.read(at)),
        );
        state.mapEndOffset = at;
        break;
      } catch (error) {
        if (!(error instanceof MalformedError)) throw error;
        log.warn(`Skipping damaged producer snapshot ${snapshots.path(at)}: ${error.message}`);
      }
    }
    return state;
  }

  /** Takes over `state` when the log is truncated to its end offset. `state` must not be used afterwards. */
  adopt(state: ProducerStateManager, logStartOffset: number): void {
    this.removeSnapshotsOutside(logStartOffset, state.mapEndOffset);
    this.memorySnapshots.clear();
    this.producers = state.producers;
    this.open = state.open;
    this.unreplicated = state.unreplicated;
    this.loadedMs = state.loadedMs;
    this.mapEndOffset = state.mapEndOffset;
    this.lastSnapshotOffset = this.snapshots.latest ?? logStartOffset;
    this.takeSnapshot(false);
  }

  private removeSnapshotsOutside(logStartOffset: number, logEndOffset: number): void {
    for (const offset of [...this.snapshots.all]) {
      if (offset > logEndOffset || offset <= logStartOffset) this.snapshots.remove(offset);
    }
  }

  private clear(): void {
    this.producers.clear();
    this.open.clear();
    this.unreplicated.clear();
  }

  private loadLatestSnapshot(logStartOffset: number): void {
    for (;;) {
      const offset = this.snapshots.latest;
      if (offset === undefined) {
        this.lastSnapshotOffset = logStartOffset;
        this.mapEndOffset = logStartOffset;
        return;
      }
      try {
        this.load(decodeProducerSnapshot(this.snapshots.read(offset)));
        this.lastSnapshotOffset = offset;
        this.mapEndOffset = offset;
        return;
      } catch (error) {
        if (!(error instanceof MalformedError)) throw error;
        this.log.warn(`Removing damaged producer snapshot ${this.snapshots.path(offset)}: ${error.message}`);
        this.snapshots.remove(offset);
      }
    }
  }

  /**
   * A snapshot has only record timestamps. Expiring by those alone would drop a producer that is retrying old
   * records, and ignoring them would keep producers forever on brokers that restart daily.
   */
  private load(entries: readonly ProducerStateEntry[]): void {
    const [nowMs, wallMs] = [this.clock.monotonicMs(), this.clock.nowMs()];
    const maxMs = Math.max(0, this.expirationMs() - KNOWN_AFTER_LOAD_MS);
    this.loadedMs = nowMs;
    for (const entry of entries) {
      const idleMs = Math.max(0, wallMs - Number(entry.lastTimestamp));
      entry.lastSeenMs = nowMs - Math.min(idleMs, maxMs);
      this.producers.set(entry.producerId, entry);
    }
    this.listOpenTransactions();
  }

  /** Removes expired producers, except those with an open transaction. */
  removeExpired(): void {
    const nowMs = this.clock.monotonicMs();
    const expiredMs = nowMs - this.expirationMs();
    for (const [producerId, entry] of this.producers) {
      const { lastSeenMs, currentTransactionFirstOffset } = entry;
      if (currentTransactionFirstOffset === undefined && lastSeenMs <= expiredMs)
        this.producers.delete(producerId);
      else if (Math.max(lastSeenMs, this.loadedMs) <= nowMs - IDLE_AFTER_MS) entry.trimIdleBatches();
    }
  }

  onLogStartOffset(logStartOffset: number): void {
    this.forgetReplicated(logStartOffset);
    if (this.mapEndOffset < logStartOffset) this.mapEndOffset = logStartOffset;
    this.lastSnapshotOffset = this.snapshots.latest ?? logStartOffset;
  }

  truncateFullyAndStartAt(offset: number): void {
    this.clear();
    for (const snapshot of [...this.snapshots.all]) this.snapshots.remove(snapshot);
    this.memorySnapshots.clear();
    this.lastSnapshotOffset = 0;
    this.mapEndOffset = offset;
  }
}
