import type { Int64 } from '../../../base/int64.ts';
import { MalformedError } from '../../../base/malformed-error.ts';
import { isOutOfDescriptors } from '../../../base/out-of-descriptors.ts';
import type { Clock } from '../../../env/clock.ts';
import type { Disk } from '../../../env/disk.ts';
import type { Random } from '../../../env/random.ts';
import type { RecordBatch } from '../../../wire/kafka/records/batch.ts';
import { CorruptBatchError } from '../../../wire/kafka/records/errors.ts';
import { type FileComputation, type ReadableFile, runBlocking } from '../common/file-io.ts';
import { FileSuffix, offsetFileName } from '../common/file-names.ts';
import { renameSegmentFile } from '../common/file-renames.ts';
import type { FileSlices } from '../common/file-slices.ts';
import type { LogConfig } from '../common/log-config.ts';
import { maxSegmentMs } from '../common/log-config.ts';
import { SegmentOverflowError } from '../common/segment-errors.ts';
import { scanBatches, scanHeaders } from './batch-scan.ts';
import type { InBackground, IndexFile } from './index-file.ts';
import { OffsetIndex } from './offset-index.ts';
import { ReadEnds } from './read-ends.ts';
import { RecordFile, type WriteListener } from './record-file.ts';
import { TimeIndex, type TimestampOffset } from './time-index.ts';
import { TransactionIndex } from './transaction-index.ts';

export interface SegmentContext {
  readonly disk: Disk;
  readonly clock: Clock;
  readonly random: Random;
}

export interface SegmentPlace {
  readonly directory: string;
  readonly baseOffset: number;
  readonly suffix?: string;
  /** The indexes are written anew, beside those that are there until {@link LogSegment.adoptIndexes}. */
  readonly rebuildsIndexes?: boolean;
  /** A new file gets this size at once, and is cut to its content when the segment is full (`preallocate`). */
  readonly preallocatedBytes?: number;
}

/** What an append tells a segment about each of its batches. */
export interface AppendedBatch {
  readonly lastOffset: number;
  readonly maxTimestamp: Int64;
  readonly bytes: number;
}

export interface RollParams {
  readonly config: LogConfig;
  readonly nowMs: number;
  readonly bytes: number;
  readonly maxTimestamp: Int64;
  readonly lastOffset: number;
}

/**
 * What a recovery cuts off: everything from the first damaged batch on, as a crash leaves it; only an end that follows
 * no format, behind which nothing can be appended; or nothing.
 */
export type RecoveryTruncation = 'damage' | 'end' | 'nothing';

export interface BatchPlace {
  readonly position: number;
  readonly bytes: number;
  readonly lastOffset: number;
}

/** What has to be read before a segment is cut. It holds until the next cut. */
export interface SegmentTruncation {
  readonly segment: LogSegment;
  readonly offset: number;
  readonly keptBytes: number;
  /** Of the batches that stay. */
  readonly largest: TimestampOffset;
}

const SUFFIXES = [
  FileSuffix.log,
  FileSuffix.offsetIndex,
  FileSuffix.timeIndex,
  FileSuffix.transactionIndex,
] as const;

/**
 * One piece of a log: a file of batches (`.log`) and its indexes. Only the last segment of a log, the active one,
 * is appended to.
 */
export class LogSegment {
  readonly baseOffset: number;
  private readonly context: SegmentContext;
  private readonly indexIntervalBytes: number;
  private directory: string;
  private suffix: string;
  private indexSuffix: string;
  private readonly file: RecordFile;
  readonly offsetIndex: OffsetIndex;
  readonly timeIndex: TimeIndex;
  readonly transactionIndex: TransactionIndex;
  /** Shortens the age limit, so that segments of many partitions do not roll all at once. */
  private readonly rollJitterMs: number;
  private createdMs: number;
  private bytesSinceIndexEntry = 0;
  /** Valid since the last cut. */
  readonly readEnds = new ReadEnds();
  /** How often the file was cut. */
  cuts = 0;
  private largest: TimestampOffset | undefined;
  private firstBatchTimestamp: Int64 | undefined;
  /** Whether the names of all files are known to be durable, and not only what is in them. */
  private syncedNames = 0;

  /** Opens the files of a segment, creating those that are missing. */
  constructor(context: SegmentContext, place: SegmentPlace, config: LogConfig) {
    this.context = context;
    this.baseOffset = place.baseOffset;
    this.directory = place.directory;
    this.suffix = place.suffix ?? '';
    this.indexSuffix = place.rebuildsIndexes === true ? FileSuffix.cleaned : this.suffix;
    this.indexIntervalBytes = config.indexIntervalBytes;
    const { disk } = context;
    const { baseOffset } = this;
    try {
      this.offsetIndex = new OffsetIndex(
        disk,
        this.indexPath(FileSuffix.offsetIndex),
        baseOffset,
        config.segmentIndexBytes,
      );
      this.timeIndex = new TimeIndex(
        disk,
        this.indexPath(FileSuffix.timeIndex),
        baseOffset,
        config.segmentIndexBytes,
      );
      this.transactionIndex = new TransactionIndex(
        disk,
        this.indexPath(FileSuffix.transactionIndex),
        baseOffset,
      );
      // Last, so that no descriptor is left behind when one of the indexes cannot be opened.
      this.file = new RecordFile(disk.open(this.path(FileSuffix.log), 'write'));
    } catch (error) {
      // The log stays online, and loading would take a leftover `.cleaned` file for a sign that later swaps are incomplete.
      if (isOutOfDescriptors(error) && this.suffix.endsWith(FileSuffix.cleaned))
        for (const path of this.files) disk.remove(path);
      throw error;
    }
    if (place.preallocatedBytes !== undefined && this.sizeBytes === 0) {
      this.file.preallocate(place.preallocatedBytes);
    }
    this.rollJitterMs =
      config.segmentJitterMs === 0
        ? 0
        : context.random.below(Math.min(config.segmentJitterMs, config.segmentMs));
    this.createdMs = context.clock.nowMs();
  }

  get sizeBytes(): number {
    return this.file.length;
  }

  /** From now on batches reach the file off the main thread. */
  writeBehind(listener: WriteListener): void {
    this.file.writeBehind(listener);
  }

  /** From now on the entries of indexes reach their files off the main thread. */
  indexBehind(inBackground: InBackground): void {
    this.offsetIndex.file.inBackground = inBackground;
    this.timeIndex.file.inBackground = inBackground;
    this.transactionIndex.inBackground = inBackground;
  }

  /** As {@link RecordFile.holdUntil}. */
  holdWritesUntil(isReady: Promise<void>): void {
    this.file.holdUntil(isReady);
  }

  /** How much of the batches is in the page cache. */
  get writtenBytes(): number {
    return this.file.written;
  }

  /** Nothing is on its way to the file, be it batches or a cut. */
  get isSettled(): boolean {
    return this.file.isSettled;
  }

  /** Resolves when what was appended or cut before the call has been done. */
  settled(): Promise<void> {
    return this.file.settled();
  }

  /** What answers on their way have yet to read of the batches. */
  get slices(): FileSlices {
    return this.file.slices;
  }

  /** Where the batches lie, for computations over them. */
  get records(): ReadableFile {
    return this.file;
  }

  get modifiedMs(): number {
    return this.context.disk.stat(this.path(FileSuffix.log))?.modifiedMs ?? this.createdMs;
  }

  /** The latest timestamp and the last offset of its batch; (-1, base offset) when there is none. */
  get largestTimestampAndOffset(): TimestampOffset {
    this.largest ??= this.timeIndex.lastEntry;
    return this.largest;
  }

  /** For retention: the latest record's time, or when the file was last changed if no record has one. */
  get largestTimestampMs(): Int64 {
    const { timestamp } = this.largestTimestampAndOffset;
    return timestamp >= 0 ? timestamp : this.modifiedMs;
  }

  /** Of the first batch; -1 when there is none, or it has no time. */
  get firstBatchTimestampMs(): Int64 {
    if (this.firstBatchTimestamp === undefined) runBlocking(this.readFirstBatchTimestamp());
    return this.firstBatchTimestamp ?? -1;
  }

  shouldRoll(params: RollParams): boolean {
    const { config } = params;
    if (this.sizeBytes > 0 && this.sizeBytes > config.segmentBytes - params.bytes) return true;
    if (this.sizeBytes > 0 && this.ageMs(params) > maxSegmentMs(config) - this.rollJitterMs) return true;
    return this.offsetIndex.isFull || this.timeIndex.isFull || !this.offsetIndex.fits(params.lastOffset);
  }

  /** How long the first record has waited, by the records' own time if they have one. */
  private ageMs(params: RollParams): number {
    const first = this.firstBatchTimestampMs;
    return first >= 0 ? Number(params.maxTimestamp) - Number(first) : params.nowMs - this.createdMs;
  }

  /** Spares {@link LogSegment.firstBatchTimestampMs} the disk. */
  *readFirstBatchTimestamp(): FileComputation<void> {
    yield* scanHeaders(this.file, { from: 0, to: this.sizeBytes }, (batch) => {
      this.firstBatchTimestamp = batch.maxTimestamp;
      return false;
    });
  }

  /** Appends batches; returns the position of the first. */
  append(chunk: Buffer, batches: readonly AppendedBatch[]): number {
    const start = this.sizeBytes;
    this.largest ??= this.timeIndex.lastEntry;
    this.file.append(chunk);
    if (start === 0) this.firstBatchTimestamp = batches[0]?.maxTimestamp;
    let position = start;
    for (const batch of batches) {
      this.noteTimestamp(batch.maxTimestamp, batch.lastOffset);
      if (this.bytesSinceIndexEntry > this.indexIntervalBytes) {
        this.addIndexEntry(batch.lastOffset, position);
        this.bytesSinceIndexEntry = 0;
      }
      position += batch.bytes;
      this.bytesSinceIndexEntry += batch.bytes;
    }
    return start;
  }

  private noteTimestamp(timestamp: Int64, offset: number): void {
    if (timestamp > this.largestTimestampAndOffset.timestamp) this.largest = { timestamp, offset };
  }

  private addIndexEntry(offset: number, position: number): void {
    // An index has room for less than it needs when `index.interval.bytes` became smaller: it gets coarser.
    if (this.offsetIndex.isFull || this.timeIndex.isFull) return;
    this.offsetIndex.append(offset, position);
    const { timestamp, offset: ofLargest } = this.largestTimestampAndOffset;
    this.timeIndex.maybeAppend(timestamp, ofLargest);
  }

  /** From where on to look for an offset. */
  positionBefore(offset: number): FileComputation<number> {
    return this.offsetIndex.file.paged(() => this.offsetIndex.lookup(offset).position);
  }

  /** The first batch whose last offset is at or after `offset`. */
  *locate(offset: number): FileComputation<BatchPlace | undefined> {
    const from = yield* this.positionBefore(offset);
    let found: BatchPlace | undefined;
    yield* scanHeaders(this.file, { from, to: this.sizeBytes }, (batch, position) => {
      const { lastOffset } = batch;
      if (lastOffset < offset) return true;
      found = { position, bytes: batch.sizeInBytes, lastOffset };
      return false;
    });
    return found;
  }

  /** The offset after the last record; the base offset when there is none. */
  *readNextOffset(): FileComputation<number> {
    const from = this.offsetIndex.lookup(this.offsetIndex.lastOffset).position;
    let next = this.baseOffset;
    yield* scanHeaders(this.file, { from, to: this.sizeBytes }, (batch) => {
      next = Math.max(next, batch.nextOffset);
      return true;
    });
    return next;
  }

  /** Tells of each batch its leader epoch and first offset, without looking at its records. */
  *readEpochs(
    onBatch: (epoch: number, baseOffset: number, lastOffset: number) => void,
    from = 0,
  ): FileComputation<void> {
    yield* scanHeaders(this.file, { from, to: this.sizeBytes }, (batch) => {
      if (batch.leaderEpoch >= 0) onBatch(batch.leaderEpoch, batch.baseOffset, batch.lastOffset);
      return true;
    });
  }

  /** Of the last batch; -1 when it has none. */
  *readLastEpoch(): FileComputation<number> {
    let last = -1;
    yield* this.readEpochs((epoch) => {
      last = epoch;
    }, this.offsetIndex.lookup(this.offsetIndex.lastOffset).position);
    return last;
  }

  /**
   * Rebuilds all three indexes from the batches, telling `visit` each sound one, and cuts what is damaged, as far as it
   * may. Returns the bytes cut.
   */
  *recover(
    cuts: RecoveryTruncation,
    visit: (batch: RecordBatch) => void,
    onDamage: (at: number, error: Error) => void,
  ): FileComputation<number> {
    this.offsetIndex.reset();
    this.timeIndex.reset();
    this.transactionIndex.reset();
    this.largest = { timestamp: -1, offset: this.baseOffset };
    let validBytes = 0;
    let lastIndexEntry = 0;
    let highest = this.baseOffset - 1;
    try {
      yield* scanBatches(this.file, { from: 0, to: this.sizeBytes }, (batch, position) => {
        if (cuts !== 'damage' && !batch.isValid()) {
          onDamage(position, new CorruptBatchError('its checksum is wrong, and it stays as it was'));
          validBytes = position + batch.sizeInBytes;
          return true;
        }
        batch.ensureValid();
        const { lastOffset } = batch;
        if (!this.offsetIndex.fits(lastOffset)) throw new SegmentOverflowError(this.baseOffset, lastOffset);
        const follows = lastOffset > highest;
        if (follows) highest = lastOffset;
        this.noteTimestamp(batch.maxTimestamp, highest);
        // A batch that goes back, as old brokers may have written it, stays in the file and is in no index.
        if (follows && position - lastIndexEntry > this.indexIntervalBytes) {
          this.addIndexEntry(lastOffset, position);
          lastIndexEntry = position;
        }
        validBytes = position + batch.sizeInBytes;
        if (follows) visit(batch);
        return true;
      });
    } catch (error) {
      if (!(error instanceof MalformedError)) throw error;
      onDamage(validBytes, error);
    }
    const truncatedBytes = cuts === 'nothing' ? 0 : this.sizeBytes - validBytes;
    if (truncatedBytes > 0) this.truncateFile(validBytes);
    this.closeTimeIndex();
    this.bytesSinceIndexEntry = 0;
    return truncatedBytes;
  }

  /** The indexes that were written anew take the places of the others; a crash on the way leaves work, not damage. */
  adoptIndexes(): void {
    const { disk } = this.context;
    for (const index of this.indexFiles) index.syncNow();
    for (const name of [FileSuffix.transactionIndex, FileSuffix.offsetIndex, FileSuffix.timeIndex]) {
      if (disk.stat(this.indexPath(name)) === undefined) disk.remove(this.path(name));
      else disk.rename(this.indexPath(name), this.path(name));
    }
    disk.syncDirectory(this.directory);
    this.indexSuffix = this.suffix;
    this.updateIndexPaths();
  }

  private get indexFiles(): IndexFile[] {
    const files = [this.offsetIndex.file, this.timeIndex.file, this.transactionIndex.file];
    return files.filter((file) => file !== undefined);
  }

  /** What is wrong with an index, as far as their lengths and ends show; undefined when nothing is. */
  indexDamage(nextBaseOffset = Number.POSITIVE_INFINITY): string | undefined {
    const offset = this.offsetIndex.damage();
    if (offset !== undefined) return `the offset index is damaged, ${offset}`;
    const time = this.timeIndex.damage();
    if (time !== undefined) return `the time index is damaged, ${time}`;
    // A write that a truncation overtook leaves such entries, if the broker is killed before it hears of its end.
    if (Math.max(this.offsetIndex.lastOffset, this.timeIndex.lastEntry.offset) >= nextBaseOffset)
      return 'an index has entries beyond its segment';
    const transaction = this.transactionIndex.damage(nextBaseOffset);
    return transaction === undefined ? undefined : `the transaction index is damaged, ${transaction}`;
  }

  private truncateFile(length: number): void {
    this.file.truncateTo(length);
    this.cuts += 1;
    this.readEnds.clear();
  }

  private closeTimeIndex(): void {
    if (this.largest === undefined) return;
    const { timestamp, offset } = this.largest;
    this.timeIndex.maybeAppend(timestamp, offset, true);
  }

  /**
   * Changes nothing. With each entry of the offset index the time index got the latest timestamp until there, so no batch
   * before the last such entry that stays has to be looked at.
   */
  *planTruncation(offset: number): FileComputation<SegmentTruncation> {
    const from = yield* this.positionBefore(offset - 1);
    let largest = yield* this.timeIndex.file.paged(() => this.timeIndex.lastBefore(offset));
    let keptBytes = this.sizeBytes;
    yield* scanHeaders(this.file, { from, to: keptBytes }, ({ lastOffset, maxTimestamp }, position) => {
      if (lastOffset >= offset) keptBytes = position;
      else if (maxTimestamp > largest.timestamp) largest = { timestamp: maxTimestamp, offset: lastOffset };
      return lastOffset < offset;
    });
    return { segment: this, offset, keptBytes, largest };
  }

  /** Drops the batches from the one that holds the offset on. */
  truncate({ offset, keptBytes, largest }: SegmentTruncation): void {
    this.offsetIndex.truncateTo(offset);
    this.timeIndex.truncateTo(offset);
    this.transactionIndex.truncateTo(offset);
    if (keptBytes < this.sizeBytes) this.truncateFile(keptBytes);
    if (this.sizeBytes === 0) {
      this.createdMs = this.context.clock.nowMs();
      this.firstBatchTimestamp = undefined;
    }
    this.bytesSinceIndexEntry = 0;
    this.largest = largest;
  }

  /** No more appends: the last timestamp goes to the time index, and the indexes to their files. */
  seal(when: 'now' | 'soon' = 'now'): void {
    this.file.truncateTo(this.sizeBytes);
    this.closeTimeIndex();
    for (const index of this.indexFiles) {
      if (when === 'now') index.persist();
      else index.persistSoon();
    }
  }

  get fileCount(): number {
    return this.transactionIndex.file === undefined ? 3 : 4;
  }

  /** Files were created since {@link namesSynced}: they are durable only once the directory has been synced. */
  get hasNewFiles(): boolean {
    return this.syncedNames < this.fileCount;
  }

  /** The directory has been synced since there were so many files. */
  namesSynced(count = this.fileCount): void {
    this.syncedNames = Math.max(this.syncedNames, count);
  }

  /** Makes everything appended before the call durable. */
  async sync(): Promise<void> {
    await Promise.all([
      this.file.sync(),
      this.offsetIndex.file.sync(),
      this.timeIndex.file.sync(),
      this.transactionIndex.file?.sync(),
    ]);
  }

  /** As {@link LogSegment.sync} without the indexes, so it needs no further file descriptor. */
  syncRecords(): Promise<void> {
    return this.file.sync();
  }

  /** As {@link LogSegment.sync}, waiting for it. */
  syncNow(): void {
    this.file.syncNow();
    for (const index of this.indexFiles) index.syncNow();
  }

  syncIndexesNow(): void {
    for (const index of this.indexFiles) if (index.entries > 0) index.syncNow();
  }

  /** Closes in good order, as {@link seal} does. */
  close(): void {
    this.seal();
    this.file.close();
  }

  /** Lets the descriptor go and writes nothing more. */
  release(): void {
    this.retire();
    this.file.close();
  }

  /** It is on its way out: its indexes are not written any more, and who waits for one is told SegmentGoneError. */
  retire(): void {
    for (const index of this.indexFiles) index.retire();
  }

  /** The log's directory has a new name. */
  moved(directory: string): void {
    this.directory = directory;
    this.updateIndexPaths();
  }

  /** Renames all files, as in adding `.deleted`. */
  changeSuffix(suffix: string): void {
    const from = SUFFIXES.map((name) => this.path(name));
    this.suffix = suffix;
    this.indexSuffix = suffix;
    for (const [index, path] of from.entries()) {
      if (this.context.disk.stat(path) === undefined) continue;
      renameSegmentFile(this.context.disk, this.context.random, path, this.path(SUFFIXES[index] ?? ''));
    }
    this.updateIndexPaths();
  }

  /** Makes the files as old as those whose place they take. */
  setModified(modifiedMs: number): void {
    for (const suffix of [FileSuffix.log, FileSuffix.offsetIndex, FileSuffix.timeIndex]) {
      this.context.disk.setModified(this.path(suffix), modifiedMs);
    }
  }

  get isMarkedDeleted(): boolean {
    return this.suffix === FileSuffix.deleted;
  }

  /** Closes and removes the files. */
  remove(): void {
    this.release();
    for (const path of this.files) this.context.disk.remove(path);
  }

  /** Those that are there, and those that may be. */
  get files(): readonly string[] {
    return SUFFIXES.map((suffix) => this.path(suffix));
  }

  path(suffix: string): string {
    return `${this.directory}/${offsetFileName(this.baseOffset, suffix)}${this.suffix}`;
  }

  private indexPath(suffix: string): string {
    return `${this.directory}/${offsetFileName(this.baseOffset, suffix)}${this.indexSuffix}`;
  }

  private updateIndexPaths(): void {
    this.offsetIndex.file.moved(this.indexPath(FileSuffix.offsetIndex));
    this.timeIndex.file.moved(this.indexPath(FileSuffix.timeIndex));
    this.transactionIndex.moved(this.indexPath(FileSuffix.transactionIndex));
  }
}
