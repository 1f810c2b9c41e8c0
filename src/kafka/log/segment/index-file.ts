import { assert } from '../../../base/assert.ts';
import { CoalescedTask } from '../../../base/coalesced-task.ts';
import type { Int64 } from '../../../base/int64.ts';
import type { Disk, DiskFile } from '../../../env/disk.ts';
import { writeAsync } from '../../../env/off-thread.ts';
import { type FileComputation, type ReadableFile, readAt } from '../common/file-io.ts';
import { isMissing } from '../common/log-error.ts';
import { NamedFile } from '../common/named-file.ts';

const PAGE_BYTES = 4096;
const NOTHING = Buffer.alloc(0);

/** Runs work that no caller awaits, and handles its failure. */
export type InBackground = (work: () => Promise<void>) => void;

/** The entries in [first, end). */
interface Page {
  readonly first: number;
  readonly end: number;
  readonly buffer: Buffer;
}

/**
 * Interrupts a lookup in {@link IndexFile.paged}. Not an `Error`, whose stack trace would cost more than the
 * lookup.
 */
class PageWanted {
  readonly page: Page;

  constructor(page: Page) {
    this.page = page;
  }
}

/**
 * An append-only file of fixed-size entries. New entries are buffered and written a page at a time, or on
 * sync. The most recently written entries also stay in memory, so appends and reads near the end need no disk
 * I/O. Older entries are read a page at a time.
 *
 *   0 <= start of the tail <= persisted <= count
 *
 * The file holds only entries. Apache's brokers pad the active segment's index with zeros to its maximum
 * size. Both implementations rebuild it after a crash and trim it otherwise.
 */
export class IndexFile {
  private readonly file: NamedFile;
  readonly entryBytes: number;
  private readonly pageEntries: number;
  private readonly keptEntries: number;
  /** Lookups stay correct without some of the entries. */
  private readonly isSparse: boolean;
  /** Whether the file was found to end in the middle of an entry. */
  readonly hasPartialEntry: boolean;
  private count: number;
  /** Entries below this index are in the file. */
  private persisted: number;
  /** The entries from `tailStart` on, plus spare capacity. */
  private tail: Buffer = NOTHING;
  private tailStart = 0;
  private page: Page | undefined;
  /** The pages read so far for a non-blocking lookup. Undefined outside such a lookup. */
  private loadedPages: readonly Page[] | undefined;
  private truncations = 0;
  /** Counts changes to the file. Starts at 1 because existing contents may not be durable. */
  private changes = 1;
  /** How many of the changes are durable. */
  private syncedChanges = 0;
  private rounds: CoalescedTask | undefined;
  private isSyncWanted = false;
  private isWriting = false;
  /** The file is missing. Closing does not create it, so that the next start rebuilds the whole index. */
  private isLost = false;
  /** If unset, as during loading, full pages are written synchronously. */
  inBackground: InBackground | undefined;

  /** The last `keptBytes` bytes of the file stay in memory. */
  constructor(
    disk: Disk,
    path: string,
    entryBytes: number,
    { keptBytes = PAGE_BYTES, isSparse = true, isNew = false } = {},
  ) {
    this.isSparse = isSparse;
    this.file = new NamedFile(disk, path);
    this.entryBytes = entryBytes;
    this.pageEntries = Math.floor(PAGE_BYTES / entryBytes);
    this.keptEntries = Math.floor(keptBytes / entryBytes);
    const size = isNew ? 0 : disk.stat(path)?.size;
    if (size === undefined) disk.open(path, 'write').close();
    // Only the name of a new file needs a sync, and loading rebuilds a missing index.
    if (isNew || size === undefined) this.markSynced();
    this.hasPartialEntry = (size ?? 0) % entryBytes !== 0;
    this.count = Math.floor((size ?? 0) / entryBytes);
    this.persisted = this.count;
    this.readTail();
  }

  get entries(): number {
    return this.count;
  }

  /** No lookup reads the file, so none needs {@link IndexFile.paged}. */
  get isInMemory(): boolean {
    return this.tailStart === 0;
  }

  /** Returns the buffer and position of entry `index`, valid until the next call. */
  locate(index: number): { readonly buffer: Buffer; readonly at: number } {
    if (!(index >= 0 && index < this.count))
      assert(false, `entry ${index} is out of range: ${this.file.path} has ${this.count} entries`);
    if (index >= this.tailStart) return { buffer: this.tail, at: this.inTail(index) };
    this.page = this.pageOf(index);
    return { buffer: this.page.buffer, at: (index - this.page.first) * this.entryBytes };
  }

  /**
   * Runs a lookup, restarting it after each page that must be read. The result therefore comes from a single
   * turn, whatever is appended or truncated meanwhile. Throws SegmentGoneError.
   */
  *paged<T>(lookup: () => T): FileComputation<T> {
    let from = this.page;
    let pages = from === undefined ? [] : [from];
    for (;;) {
      let wanted: Page;
      // Starting from the same page makes the lookup take the same path.
      this.page = from;
      this.loadedPages = pages;
      try {
        return lookup();
      } catch (error) {
        if (!(error instanceof PageWanted)) throw error;
        wanted = error.page;
      } finally {
        this.loadedPages = undefined;
      }
      const { truncations } = this;
      wanted.buffer.set(
        yield* readAt(this.pageReader(), wanted.first * this.entryBytes, wanted.buffer.length),
      );
      if (truncations === this.truncations) pages.push(wanted);
      else [from, pages] = [undefined, []];
    }
  }

  /** Reads nothing from a deleted file. The lookup then restarts with the entries that are in memory. */
  private pageReader(): ReadableFile {
    const failed = (error: unknown): number => {
      if (!this.isDeleted(error)) throw error;
      this.fileLost();
      return 0;
    };
    return {
      readAsync: (target, position) => this.file.readAsync(target, position).catch(failed),
      read: (target, position) => {
        try {
          return this.file.read(target, position);
        } catch (error) {
          return failed(error);
        }
      },
    };
  }

  /**
   * Returns the last entry whose key is at most `target`, or -1. Keys ascend. Tries the entries in memory
   * first: readers are usually at the end or continuing, and a plain binary search would read a page per
   * step.
   */
  floor(target: Int64, keyAt: (slot: number) => Int64): number {
    let low = -1;
    let high = this.count - 1;
    const narrow = (slot: number): void => {
      if (slot <= low || slot > high) return;
      if (keyAt(slot) <= target) low = slot;
      else high = slot - 1;
    };
    narrow(this.tailStart);
    if (this.page !== undefined) {
      const { first, end } = this.page;
      narrow(first);
      narrow(end - 1);
      narrow(end + this.pageEntries - 1);
    }
    while (low < high) narrow((low + high + 1) >>> 1);
    return low;
  }

  private pageOf(index: number): Page {
    const hasIt = ({ first, end }: Page): boolean => index >= first && index < end;
    const known = this.page !== undefined && hasIt(this.page) ? this.page : this.loadedPages?.find(hasIt);
    if (known !== undefined) return known;
    const first = index - (index % this.pageEntries);
    const end = Math.min(first + this.pageEntries, this.persisted);
    const page = { first, end, buffer: Buffer.alloc((end - first) * this.entryBytes) };
    if (this.loadedPages !== undefined) throw new PageWanted(page);
    this.file.read(page.buffer, first * this.entryBytes);
    return page;
  }

  /** Reserves an entry at the end. The caller must fill it before any other call. */
  append(): { readonly buffer: Buffer; readonly at: number } {
    if ((this.count - this.persisted) % this.pageEntries === 0) this.persistSoon();
    const at = this.inTail(this.count);
    if (at === this.tail.length) this.moveTail(this.tailStart, Math.max(16, this.count - this.tailStart));
    this.count += 1;
    return { buffer: this.tail, at };
  }

  /** Writes the buffered entries synchronously. */
  persist(): void {
    if (this.persisted === this.count || this.isLost) return;
    this.file.use('write', (file) => file.write([this.waiting], this.persisted * this.entryBytes));
    // The write in flight may overwrite these entries with ones that have since been truncated.
    if (!this.isWriting) this.wrote(this.count);
  }

  /**
   * Writes the buffered entries in the background. If no file descriptor is free, they go with the next page.
   */
  persistSoon(): void {
    if (this.inBackground === undefined) this.persist();
    else if (this.persisted < this.count) this.inBackground(() => this.nextRound());
  }

  /** Keeps the first `entries` and truncates the file there. */
  truncate(entries: number): void {
    assert(entries <= this.count, `cannot truncate ${this.file.path} beyond its last entry`);
    this.persisted = Math.min(this.persisted, entries);
    this.count = entries;
    this.page = undefined;
    this.truncations += 1;
    this.file.use('write', (file) => this.truncateFile(file));
    if (entries <= this.tailStart) this.readTail();
  }

  /** Writes the buffered entries and syncs the file. */
  async sync(): Promise<void> {
    if (this.persisted === this.count && this.changes === this.syncedChanges) return;
    this.isSyncWanted = true;
    await this.nextRound();
  }

  /** Blocking version of {@link IndexFile.sync}. */
  syncNow(): void {
    this.persist();
    if (this.changes === this.syncedChanges) return;
    this.file.use('write', (file) => file.syncNow());
    this.markSynced();
  }

  markSynced(): void {
    this.syncedChanges = this.changes;
  }

  /** Keeps only the entries in memory, because another program has deleted the file. Only for a sparse index. */
  fileLost(): void {
    this.isLost = true;
    this.count -= this.tailStart;
    this.tailStart = 0;
    this.persisted = 0;
    this.page = undefined;
    this.truncations += 1;
  }

  private isDeleted(error: unknown): boolean {
    return this.isSparse && isMissing(error) && !this.file.isRetired;
  }

  moved(path: string): void {
    this.file.path = path;
  }

  /** Marks the file as being deleted, so that no background I/O opens it again. */
  retire(): void {
    this.file.isRetired = true;
  }

  private nextRound(): Promise<void> {
    this.rounds ??= new CoalescedTask(() => this.round());
    return this.rounds.run();
  }

  private async round(): Promise<void> {
    const syncs = this.isSyncWanted;
    this.isSyncWanted = false;
    const write = async (file: DiskFile): Promise<void> => {
      await this.writeWaiting(file);
      const covered = this.changes;
      if (!syncs || covered === this.syncedChanges) return;
      await file.sync();
      this.syncedChanges = Math.max(this.syncedChanges, covered);
    };
    try {
      await this.file.useAsync('update', write);
    } catch (error) {
      if (!this.isDeleted(error)) throw error;
      // An index is written less often than its segment, so a cleaner of /tmp removes it first.
      this.fileLost();
      this.file.use('write', (file) => this.truncateFile(file));
      await this.file.useAsync('update', write);
    }
  }

  private async writeWaiting(file: DiskFile): Promise<void> {
    const { count, truncations } = this;
    if (this.persisted === count) return;
    this.isWriting = true;
    try {
      await writeAsync(file, [Buffer.from(this.waiting)], this.persisted * this.entryBytes);
    } finally {
      this.isWriting = false;
    }
    if (truncations === this.truncations) {
      this.wrote(count);
      return;
    }
    // A truncation happened during the write.
    this.truncateFile(file);
    await this.writeWaiting(file);
  }

  private truncateFile(file: DiskFile): void {
    file.truncate(this.persisted * this.entryBytes);
    this.isLost = false;
    this.changes += 1;
  }

  private wrote(count: number): void {
    this.persisted = count;
    this.changes += 1;
    const start = count - this.keptEntries;
    if (start - this.tailStart >= this.pageEntries) this.moveTail(start, 0);
  }

  private get waiting(): Buffer {
    return this.tail.subarray(this.inTail(this.persisted), this.inTail(this.count));
  }

  private inTail(index: number): number {
    return (index - this.tailStart) * this.entryBytes;
  }

  private moveTail(start: number, spareEntries: number): void {
    const tail = Buffer.alloc((this.count - start + spareEntries) * this.entryBytes);
    this.tail.copy(tail, 0, this.inTail(start), this.inTail(this.count));
    this.tail = tail;
    this.tailStart = start;
  }

  /** Requires that all entries are in the file. */
  private readTail(): void {
    this.tailStart = Math.max(0, this.count - this.keptEntries);
    if (this.count === 0) return;
    this.tail = Buffer.alloc(this.inTail(this.count));
    this.file.read(this.tail, this.tailStart * this.entryBytes);
  }
}
