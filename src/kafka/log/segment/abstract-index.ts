import type { IndexFile } from './index-file.ts';

/**
 * The base class of a segment's offset index and time index. Entries hold offsets relative to `baseOffset`.
 */
export abstract class AbstractIndex {
  readonly file: IndexFile;
  protected readonly baseOffset: number;
  protected readonly maxEntries: number;

  constructor(file: IndexFile, baseOffset: number, maxBytes: number) {
    this.file = file;
    this.baseOffset = baseOffset;
    this.maxEntries = Math.floor(maxBytes / file.entryBytes);
  }

  get entries(): number {
    return this.file.entries;
  }

  get sizeBytes(): number {
    return this.file.entries * this.file.entryBytes;
  }

  /** Drops the entries for `offset` and later. */
  truncateTo(offset: number): void {
    this.file.truncate(this.slotBefore(offset) + 1);
  }

  reset(): void {
    this.file.truncate(0);
  }

  /** The last entry with an offset below `offset`, or -1. */
  protected slotBefore(offset: number): number {
    return this.file.floor(offset - 1, (at) => this.offsetAt(at));
  }

  protected abstract offsetAt(slot: number): number;
}
