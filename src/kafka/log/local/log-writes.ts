import { isDiskError, storageError } from '../common/log-error.ts';
import type { LogOffsetMetadata } from '../common/log-types.ts';
import type { LogSegment } from '../segment/segment.ts';

interface Append {
  readonly end: LogOffsetMetadata;
  readonly segment: LogSegment;
}

/**
 * Tracks a log's appends, which are written off the main thread, in order. Anything that relies on a record
 * surviving a process crash, such as a produce response or the high watermark, may count only offsets below
 * {@link LogWrites.end}. It does not track deferred appends, which count once the journal has them.
 */
export class LogWrites {
  private readonly logEnd: () => LogOffsetMetadata;
  private readonly fail: (error: Error) => void;
  private active: LogSegment | undefined;
  /** From `head` on, the appends that are not yet in the page cache. */
  private appends: Append[] = [];
  private head = 0;
  /** The end of the last written append. Used while later appends are pending. */
  private reached: LogOffsetMetadata | undefined;
  /** Called, in its own turn, when more data has been written. */
  onProgress: (() => void) | undefined;

  constructor(logEnd: () => LogOffsetMetadata, fail: (error: Error) => void) {
    this.logEnd = logEnd;
    this.fail = fail;
  }

  /** Everything below this is in the page cache, or deferred. */
  get end(): LogOffsetMetadata {
    const { reached } = this;
    return reached === undefined || this.head === this.appends.length ? this.logEnd() : reached;
  }

  /** Nothing is pending but deferred appends. */
  get isSettled(): boolean {
    return this.head === this.appends.length && this.active?.isBlocked !== true;
  }

  /** Resolves when all earlier appends and truncations have reached the files. Throws KAFKA_STORAGE_ERROR. */
  async settled(): Promise<void> {
    const segments = new Set(this.appends.slice(this.head).map(({ segment }) => segment));
    if (this.active !== undefined) segments.add(this.active);
    try {
      await Promise.all(Array.from(segments, (segment) => segment.settled()));
    } catch (error) {
      if (!isDiskError(error)) throw error;
      throw storageError(`records cannot be written: ${error.message}`, error);
    }
    // Another file may have failed first, closing this log with its directory before these appends were
    // written.
    const isGivenUp = ({ segment, end }: Append) =>
      segment.isSettled && segment.writtenBytes < end.positionInSegment;
    if (this.appends.slice(this.head).some(isGivenUp))
      throw storageError('records cannot be written: their log is closed');
  }

  /** Combines the appends that `append` makes into one write, which starts before this returns. */
  inOneWrite(append: () => void): void {
    if (this.active?.isSettled === true) this.active.holdWritesDuring(append);
    else append();
  }

  /** Appends go to this segment from now on. */
  follow(segment: LogSegment): void {
    this.active = segment;
    segment.writeBehind({
      written: () => {
        if (this.head === this.appends.length) return;
        this.advance();
        this.onProgress?.();
      },
      failed: (error) => {
        if (!isDiskError(error)) throw error;
        this.fail(error);
      },
    });
  }

  /** Records an append to `segment`. The log previously ended at `before`. */
  appended(before: LogOffsetMetadata, segment: LogSegment): void {
    const end = this.logEnd();
    if (this.head === this.appends.length) {
      if (segment.writtenBytes >= end.positionInSegment) return;
      this.reached = before;
    }
    this.appends.push({ end, segment });
  }

  private advance(): void {
    for (;;) {
      const next = this.appends[this.head];
      if (next === undefined || next.segment.writtenBytes < next.end.positionInSegment) break;
      this.reached = next.end;
      this.head += 1;
    }
    if (this.head < this.appends.length && this.head <= 1024) return;
    this.appends = this.appends.slice(this.head);
    this.head = 0;
  }

  /** Called after a truncation that leaves the log end in `segment`. */
  truncated(segment: LogSegment): void {
    const end = this.logEnd();
    if (segment !== this.active) this.follow(segment);
    const hasUnwritten = this.end.messageOffset < end.messageOffset;
    // Keep an append that ends exactly at the new log end: it may still be in flight to the previous segment.
    this.keep((append) => append.end.messageOffset <= end.messageOffset);
    if (hasUnwritten && segment.writtenBytes < end.positionInSegment) this.appends.push({ end, segment });
  }

  /** Called when segments are removed from the log. */
  discarded(segments: readonly LogSegment[]): void {
    this.keep(({ segment }) => !segments.includes(segment));
  }

  private keep(isKept: (append: Append) => boolean): void {
    this.appends = this.appends.slice(this.head).filter(isKept);
    this.head = 0;
  }
}
