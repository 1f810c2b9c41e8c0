import { AssertionError } from '../../../base/assert.ts';
import { readInt32, writeInt32 } from '../../../base/big-endian.ts';
import { type Int64, readInt64, writeInt64 } from '../../../base/int64.ts';
import type { Disk } from '../../../env/disk.ts';
import { OffsetOrderError } from '../common/segment-errors.ts';
import { AbstractIndex } from './abstract-index.ts';
import { IndexFile } from './index-file.ts';

const ENTRY_BYTES = 12;

export interface TimestampOffset {
  readonly timestamp: Int64;
  readonly offset: number;
}

/**
 * Sparse map from timestamps to offsets (`.timeindex`): int64 timestamp, int32 offset relative to the segment's
 * base. An entry says that no record up to its offset is later than its timestamp.
 */
export class TimeIndex extends AbstractIndex {
  constructor(disk: Disk, path: string, baseOffset: number, maxBytes: number, isNew = false) {
    super(new IndexFile(disk, path, ENTRY_BYTES, { isNew }), baseOffset, maxBytes);
  }

  /** One entry is kept free for the last timestamp of the segment, written when it is closed. */
  get isFull(): boolean {
    return this.file.entries >= this.maxEntries - 1;
  }

  entry(slot: number): TimestampOffset {
    const { buffer, at } = this.file.locate(slot);
    return { timestamp: readInt64(buffer, at), offset: this.baseOffset + readInt32(buffer, at + 8) };
  }

  get lastEntry(): TimestampOffset {
    const entries = this.file.entries;
    return entries === 0 ? { timestamp: -1, offset: this.baseOffset } : this.entry(entries - 1);
  }

  /** The last entry that is not later than the target; (-1, base offset) when there is none. */
  lookup(timestamp: Int64): TimestampOffset {
    const slot = this.file.floor(timestamp, (at) => this.timestampAt(at));
    return slot < 0 ? { timestamp: -1, offset: this.baseOffset } : this.entry(slot);
  }

  /** Adds an entry if its timestamp is larger than the last one. `closing` may use the reserved entry. */
  maybeAppend(timestamp: Int64, offset: number, closing = false): void {
    if (this.isFull && !closing)
      throw new AssertionError(`the time index of segment ${this.baseOffset} is full`);
    const last = this.lastEntry;
    if (this.file.entries > 0 && offset < last.offset) {
      throw new OffsetOrderError(
        `offset ${offset} is below the last offset ${last.offset} in the time index of segment ${this.baseOffset}`,
      );
    }
    if (timestamp <= last.timestamp) return;
    const { buffer, at } = this.file.append();
    writeInt64(buffer, at, timestamp);
    writeInt32(buffer, at + 8, offset - this.baseOffset);
  }

  /** The value that {@link TimeIndex.lastEntry} would have after a truncation to `offset`. */
  lastBefore(offset: number): TimestampOffset {
    const slot = this.slotBefore(offset);
    return slot < 0 ? { timestamp: -1, offset: this.baseOffset } : this.entry(slot);
  }

  private timestampAt(slot: number): Int64 {
    const { buffer, at } = this.file.locate(slot);
    return readInt64(buffer, at);
  }

  protected offsetAt(slot: number): number {
    return this.entry(slot).offset;
  }

  /** Checks the file's length and its first and last entries. Returns the problem, or undefined. */
  damage(): string | undefined {
    if (this.file.hasPartialEntry) return 'its length is not a multiple of the entry size';
    if (this.file.entries === 0) return undefined;
    const last = this.lastEntry;
    if (last.timestamp < this.entry(0).timestamp) return 'its last timestamp is before its first';
    if (last.offset < this.baseOffset) return 'its last entry is before its base offset';
    return undefined;
  }
}
