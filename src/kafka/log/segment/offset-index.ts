import { AssertionError } from '../../../base/assert.ts';
import { readInt32, writeInt32 } from '../../../base/big-endian.ts';
import type { Disk } from '../../../env/disk.ts';
import { OffsetOrderError } from '../common/segment-errors.ts';
import { AbstractIndex } from './abstract-index.ts';
import { IndexFile } from './index-file.ts';

const ENTRY_BYTES = 8;
/** Maximum distance of an offset from its segment's base offset. */
export const MAX_RELATIVE_OFFSET = 0x7fff_ffff;

export interface OffsetPosition {
  readonly offset: number;
  readonly position: number;
}

/** Where the batch with an offset is in its segment. */
export interface BatchBounds {
  /** The batch starts at one of these two positions, or between them. */
  readonly earliest: number;
  readonly latest: number;
  /** The batch ends at or before this position. */
  readonly end: number;
}

/**
 * Sparse map from offsets to byte positions in a segment (`.index`): int32 offset relative to the segment's base,
 * int32 position, both ascending. An entry names the last offset of the batch at its position.
 */
export class OffsetIndex extends AbstractIndex {
  constructor(disk: Disk, path: string, baseOffset: number, maxBytes: number, isNew = false) {
    super(new IndexFile(disk, path, ENTRY_BYTES, { isNew }), baseOffset, maxBytes);
  }

  get isFull(): boolean {
    return this.file.entries >= this.maxEntries;
  }

  /** Whether an offset fits in 31 bits relative to the base offset. */
  fits(offset: number): boolean {
    const relative = offset - this.baseOffset;
    return relative >= 0 && relative <= MAX_RELATIVE_OFFSET;
  }

  /** Offset of the last entry, or the base offset if the index is empty. */
  get lastOffset(): number {
    const entries = this.file.entries;
    return entries === 0 ? this.baseOffset : this.offsetAt(entries - 1);
  }

  entry(slot: number): OffsetPosition {
    return { offset: this.offsetAt(slot), position: this.positionAt(slot) };
  }

  /** The entry with the largest offset at or below the target; the segment's start when there is none. */
  lookup(target: number): OffsetPosition {
    const slot = this.file.floor(target, (at) => this.offsetAt(at));
    return slot < 0 ? { offset: this.baseOffset, position: 0 } : this.entry(slot);
  }

  boundsOf(offset: number, segmentBytes: number): BatchBounds {
    const slot = this.slotBefore(offset) + 1;
    const previous = slot === 0 ? 0 : this.positionAt(slot - 1);
    if (slot === this.entries) return { earliest: previous, latest: segmentBytes, end: segmentBytes };
    const latest = this.positionAt(slot);
    const end = slot + 1 < this.entries ? this.positionAt(slot + 1) : segmentBytes;
    return { earliest: this.offsetAt(slot) === offset ? latest : previous, latest, end };
  }

  /** The position of the last entry that exceeds neither `position` nor `offset`, or 0. */
  lastPosition(position: number, offset: number): number {
    const slot = this.file.floor(position, (at) => this.positionAt(at));
    if (slot < 0) return 0;
    return this.offsetAt(slot) <= offset ? this.positionAt(slot) : this.lookup(offset).position;
  }

  /** The first entry at or after a byte position. */
  firstFrom(position: number): OffsetPosition | undefined {
    const slot = this.file.floor(position - 1, (at) => this.positionAt(at)) + 1;
    return slot < this.file.entries ? this.entry(slot) : undefined;
  }

  /**
   * Throws OffsetOrderError if the offset is not above the last one, which means the segment's batches are
   * out of order.
   */
  append(offset: number, position: number): void {
    if (this.isFull) throw new AssertionError(`the offset index of segment ${this.baseOffset} is full`);
    if (this.file.entries > 0 && offset <= this.lastOffset) {
      throw new OffsetOrderError(
        `offset ${offset} is not above the last indexed offset ${this.lastOffset} in segment ${this.baseOffset}`,
      );
    }
    if (!this.fits(offset))
      throw new AssertionError(`offset ${offset} is too far from its segment ${this.baseOffset}`);
    const { buffer, at } = this.file.append();
    writeInt32(buffer, at, offset - this.baseOffset);
    writeInt32(buffer, at + 4, position);
  }

  /** Checks the file's length and last entry. Returns the problem, or undefined. */
  damage(): string | undefined {
    if (this.file.hasPartialEntry) return 'its length is not a multiple of the entry size';
    if (this.file.entries > 0 && this.lastOffset < this.baseOffset)
      return 'its last entry is before its base offset';
    return undefined;
  }

  protected offsetAt(slot: number): number {
    const { buffer, at } = this.file.locate(slot);
    return this.baseOffset + readInt32(buffer, at);
  }

  private positionAt(slot: number): number {
    const { buffer, at } = this.file.locate(slot);
    return readInt32(buffer, at + 4);
  }
}
