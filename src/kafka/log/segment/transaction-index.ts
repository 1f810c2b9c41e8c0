import { assert } from '../../../base/assert.ts';
import { readOffset, writeInt64 } from '../../../base/int64.ts';
import { MalformedError } from '../../../base/malformed-error.ts';
import type { Disk } from '../../../env/disk.ts';
import { type InBackground, IndexFile } from './index-file.ts';

const ENTRY_BYTES = 34;
/**
 * Bytes at the end of the index that stay in memory (about 7,700 entries), because every read_committed fetch
 * queries it synchronously.
 */
const OPTIONS = { keptBytes: 256 * 1024, isSparse: false };
const CURRENT_VERSION = 0;

/**
 * The producer id of an entry that recovery adds where a damaged marker may have ended transactions. The records from its first
 * to its last offset may be committed or aborted.
 */
export const UNKNOWN_OUTCOME = -1n;

/** A transaction aborted in this partition, with the last stable offset at the time of its marker. */
export interface AbortedTransactionEntry {
  readonly producerId: bigint;
  readonly firstOffset: number;
  /** Offset of the abort marker. */
  readonly lastOffset: number;
  readonly lastStableOffset: number;
}

/**
 * The aborted transactions whose markers lie in a segment (`.txnindex`): int16 version 0, int64 producer id, first
 * offset, last offset, last stable offset. The file exists only once there is an entry.
 */
export class TransactionIndex {
  private readonly disk: Disk;
  private path: string;
  private readonly baseOffset: number;
  private index: IndexFile | undefined;
  /** Has a 1 for each entry that was loaded from the file, until it has been compared with the log. */
  private isUnverified: Uint8Array;
  /** Passed to the index file once it exists. */
  inBackground: InBackground | undefined;

  constructor(disk: Disk, path: string, baseOffset: number, isNew = false) {
    this.disk = disk;
    this.path = path;
    this.baseOffset = baseOffset;
    if (!isNew && disk.stat(path) !== undefined) this.index = new IndexFile(disk, path, ENTRY_BYTES, OPTIONS);
    this.isUnverified = new Uint8Array(this.index?.entries ?? 0).fill(1);
  }

  /** Undefined while there is no file. */
  get file(): IndexFile | undefined {
    return this.index;
  }

  /** Creates the file if there is none, which takes a file descriptor. */
  create(): IndexFile {
    this.index ??= new IndexFile(this.disk, this.path, ENTRY_BYTES, OPTIONS);
    return this.index;
  }

  append(entry: AbortedTransactionEntry): void {
    const index = this.create();
    index.inBackground = this.inBackground;
    const count = index.entries;
    assert(
      count === 0 || this.entry(index, count - 1).lastOffset < entry.lastOffset,
      `aborted transactions out of order in ${this.path}`,
    );
    const { buffer, at } = index.append();
    buffer.writeInt16BE(CURRENT_VERSION, at);
    buffer.writeBigInt64BE(entry.producerId, at + 2);
    writeInt64(buffer, at + 10, entry.firstOffset);
    writeInt64(buffer, at + 18, entry.lastOffset);
    writeInt64(buffer, at + 26, entry.lastStableOffset);
  }

  /**
   * Adds the aborted transactions that overlap [fetchOffset, upperBound) to `into`. Returns true if no later
   * segment can have more.
   */
  collect(fetchOffset: number, upperBound: number, into: AbortedTransactionEntry[]): boolean {
    if (this.index === undefined) return false;
    for (const entry of this.all(this.countBefore(fetchOffset))) {
      if (entry.firstOffset < upperBound) into.push(entry);
      if (entry.lastStableOffset >= upperBound) return true;
    }
    return false;
  }

  /** The loaded entries among those that {@link collect} looks at. One counts as verified when the next is requested. */
  *unverified(fetchOffset: number, upperBound: number): Generator<AbortedTransactionEntry, void> {
    let slot = this.countBefore(fetchOffset);
    if (slot >= this.isUnverified.length) return;
    for (const entry of this.all(slot)) {
      if (this.isUnverified[slot] === 1) yield entry;
      this.isUnverified[slot++] = 0;
      if (entry.lastStableOffset >= upperBound) return;
    }
  }

  *all(from = 0): Generator<AbortedTransactionEntry, void> {
    if (this.index === undefined) return;
    for (let slot = from; slot < this.index.entries; slot++) yield this.entry(this.index, slot);
  }

  /** Drops the transactions whose markers are at `offset` or later. */
  truncateTo(offset: number): void {
    this.index?.truncate(this.countBefore(offset));
  }

  private countBefore(offset: number): number {
    const { index } = this;
    return index === undefined
      ? 0
      : index.floor(offset - 1, (slot) => this.entry(index, slot).lastOffset) + 1;
  }

  reset(): void {
    this.index?.truncate(0);
    this.isUnverified = new Uint8Array();
  }

  /** Checks the entries. Returns the problem, or undefined. */
  damage(nextBaseOffset = Number.POSITIVE_INFINITY): string | undefined {
    if (this.index?.hasPartialEntry === true) return 'its length is not a multiple of the entry size';
    let previous = -1;
    try {
      for (const entry of this.all()) {
        if (entry.lastOffset < this.baseOffset) return 'a transaction ends before its base offset';
        if (entry.lastOffset >= nextBaseOffset) return 'a transaction ends beyond its segment';
        if (entry.lastOffset <= previous) return 'its transactions are out of order';
        // Apache writes these too: old brokers for an empty transaction, and a follower if another one begins later in the
        // same fetch. They cannot be told from damage that would show aborted records, and the rebuild is needed only once.
        if (entry.firstOffset >= entry.lastOffset || entry.lastStableOffset > entry.lastOffset + 1)
          return 'a transaction has an offset at or after its end (harmless if Apache Kafka wrote this index)';
        previous = entry.lastOffset;
      }
    } catch (error) {
      if (error instanceof MalformedError) return error.message;
      throw error;
    }
    return undefined;
  }

  moved(path: string): void {
    this.path = path;
    this.index?.moved(path);
  }

  private entry(index: IndexFile, slot: number): AbortedTransactionEntry {
    const { buffer, at } = index.locate(slot);
    const version = buffer.readInt16BE(at);
    if (version > CURRENT_VERSION) {
      throw new MalformedError(`an entry has version ${version}; ${CURRENT_VERSION} is the latest known`);
    }
    return {
      producerId: buffer.readBigInt64BE(at + 2),
      firstOffset: readOffset(buffer, at + 10),
      lastOffset: readOffset(buffer, at + 18),
      lastStableOffset: readOffset(buffer, at + 26),
    };
  }
}
