import type { RecordBatch } from '../../../wire/kafka/records/batch.ts';
import type { EpochEndOffset } from '../common/log-types.ts';

export interface EpochEntry {
  readonly epoch: number;
  /** Offset of the first record written in this epoch. */
  readonly startOffset: number;
}

export const UNDEFINED_EPOCH = -1;
export const UNDEFINED_EPOCH_OFFSET = -1;

/** Persists the entries in the partition's `leader-epoch-checkpoint`. */
export interface EpochStore {
  /** Writes asynchronously. Loading restores entries that a crash lost and drops extra ones. */
  write(entries: readonly EpochEntry[]): void;
  /**
   * Defers the write until the next one, or until {@link EpochStore.written} is called. For an epoch that has
   * no records yet.
   */
  writeLater(entries: readonly EpochEntry[]): void;
  /**
   * Resolves when all writes so far are durable; rejects with the disk error. The recovery point must not
   * pass an epoch's records before then, because recovery rebuilds epochs only above the recovery point.
   */
  written(): Promise<void>;
  /** Like {@link EpochStore.written}, but does not start a write for {@link EpochStore.writeLater} alone. */
  settled(): Promise<void>;
  /** Called after the log's directory is renamed. */
  moveTo(directory: string, entries: readonly EpochEntry[]): void;
  /** Stops writing, because the log is being closed or deleted. */
  close(): void;
}

/**
 * The start offset of each leader epoch in a log (KIP-101). Entries are strictly ascending in both epoch and
 * offset. Replicas use them to find where their logs diverge.
 */
export class LeaderEpochCache {
  private entries: EpochEntry[] = [];
  private readonly store: EpochStore;

  constructor(store: EpochStore, entries: readonly EpochEntry[]) {
    this.store = store;
    for (const entry of entries) this.put(entry);
  }

  get all(): readonly EpochEntry[] {
    return this.entries;
  }

  get latest(): EpochEntry | undefined {
    return this.entries.at(-1);
  }

  get earliest(): EpochEntry | undefined {
    return this.entries[0];
  }

  /**
   * Starts a leader's epoch at the log end. The write is deferred because the epoch's first record also
   * carries it, so a broker that becomes leader of thousands of partitions need not write thousands of files.
   */
  begin(epoch: number, startOffset: number): void {
    if (this.put({ epoch, startOffset })) this.store.writeLater(this.entries);
  }

  /** Records the start of an epoch, unless it is already known. */
  assign(epoch: number, startOffset: number): void {
    if (this.put({ epoch, startOffset })) this.store.write(this.entries);
  }

  /**
   * Corrects the cache from a batch in the log, whose epoch is authoritative: a power loss can bring back
   * truncated records after the epochs of their replacements were saved. LogLoader 3.9 only adds epochs, so
   * such a replica keeps records that no other replica has. Returns true if an existing entry was wrong.
   */
  reconcileWithBatch(epoch: number, baseOffset: number, lastOffset: number): boolean {
    const latest = this.latest?.epoch ?? UNDEFINED_EPOCH;
    const last = this.epochFor(lastOffset);
    const isBeforeFirst = last === undefined && epoch <= latest;
    const isKnown = last === epoch && (this.epochFor(baseOffset) ?? epoch) === epoch;
    if (epoch < 0 || isBeforeFirst || isKnown) return false;
    const earlier = this.entries.filter((each) => each.epoch <= epoch && each.startOffset < baseOffset);
    const later = this.entries.filter((each) => each.epoch > epoch && each.startOffset > lastOffset);
    if (earlier.at(-1)?.epoch !== epoch) earlier.push({ epoch, startOffset: baseOffset });
    this.entries = [...earlier, ...later];
    this.store.write(this.entries);
    return epoch <= latest;
  }

  /**
   * Records the epochs of appended batches. Old message formats have no epoch and clear the cache; returns
   * true in that case.
   */
  appended(batches: readonly Pick<RecordBatch, 'magic' | 'leaderEpoch' | 'baseOffset'>[]): boolean {
    let isForgotten = false;
    for (const { magic, leaderEpoch, baseOffset } of batches) {
      if (magic === 2) {
        if (leaderEpoch >= 0 && leaderEpoch !== this.latest?.epoch) this.assign(leaderEpoch, baseOffset);
      } else if (this.latest !== undefined) {
        this.clear();
        isForgotten = true;
      }
    }
    return isForgotten;
  }

  private put(entry: EpochEntry): boolean {
    const latest = this.latest;
    if (latest !== undefined && latest.epoch === entry.epoch && entry.startOffset >= latest.startOffset) {
      return false;
    }
    const keep = this.entries.findIndex(
      (each) => each.epoch >= entry.epoch || each.startOffset >= entry.startOffset,
    );
    // Entries that conflict with the new one were never committed.
    this.entries = [...(keep < 0 ? this.entries : this.entries.slice(0, keep)), entry];
    return true;
  }

  /**
   * Returns the largest epoch at or below the requested one, and the start offset of the next epoch (the log
   * end for the latest). Both are -1 if unknown.
   */
  endOffsetFor(epoch: number, logEndOffset: number): EpochEndOffset {
    const unknown = { leaderEpoch: UNDEFINED_EPOCH, endOffset: UNDEFINED_EPOCH_OFFSET };
    if (epoch === UNDEFINED_EPOCH) return unknown;
    if (this.latest?.epoch === epoch) return { leaderEpoch: epoch, endOffset: logEndOffset };
    const next = this.entries.find((entry) => entry.epoch > epoch);
    if (next === undefined) return unknown;
    const floor = this.entries.findLast((entry) => entry.epoch <= epoch);
    return { leaderEpoch: floor?.epoch ?? epoch, endOffset: next.startOffset };
  }

  /** The epoch of the record at an offset. Undefined before the first entry. */
  epochFor(offset: number): number | undefined {
    return this.entries.findLast((entry) => entry.startOffset <= offset)?.epoch;
  }

  /** Removes the epochs that start at or after the new log end. If they never had records, the write can wait. */
  truncateFromEnd(endOffset: number, write: 'write' | 'writeLater' = 'write'): void {
    const kept = this.entries.filter((entry) => entry.startOffset < endOffset);
    if (endOffset < 0 || kept.length === this.entries.length) return;
    this.entries = kept;
    this.store[write](kept);
  }

  /**
   * Removes the epochs that end before the new log start, and moves the first remaining epoch's start there.
   */
  truncateFromStart(startOffset: number): void {
    const first = this.entries.findLastIndex((entry) => entry.startOffset <= startOffset);
    const entry = this.entries[first];
    if (entry === undefined) return;
    const changed = first > 0 || entry.startOffset !== startOffset;
    this.entries = [{ epoch: entry.epoch, startOffset }, ...this.entries.slice(first + 1)];
    if (changed) this.store.write(this.entries);
  }

  /** Adds the epochs of records before the first entry. The existing entries take precedence. */
  prepend(earlier: readonly EpochEntry[]): void {
    if (earlier.length === 0) return;
    const known = this.entries;
    this.entries = [...earlier];
    for (const entry of known) this.put(entry);
    this.store.write(this.entries);
  }

  /** Resolves when all entries are durable. Rejects with the disk error. */
  written(): Promise<void> {
    return this.store.written();
  }

  /** Like {@link written}, except for epochs without records, which loading drops anyway. */
  settled(): Promise<void> {
    return this.store.settled();
  }

  /** Called after the log's directory is renamed. */
  moveTo(directory: string): void {
    this.store.moveTo(directory, this.entries);
  }

  stopWriting(): void {
    this.store.close();
  }

  clear(): void {
    this.entries = [];
    this.store.write(this.entries);
  }
}
