import { isDiskError, storageError } from '../common/log-error.ts';
import type { LogOffsetMetadata } from '../common/log-types.ts';
import type { LogSegment } from '../segment/segment.ts';

interface Append {
  readonly end: LogOffsetMetadata;
  readonly segment: LogSegment;
}

/**
 * What is appended to a log reaches its files off the main thread, in order. Whoever counts on a record that it outlives
 * this process, as an answer or a high watermark does, counts what lies below {@link LogWrites.end} alone.
 */
export class LogWrites {
  private readonly logEnd: () => LogOffsetMetadata;
  private readonly fail: (error: Error) => void;
  private active: LogSegment | undefined;
  /** Appends that are not in the page cache, from `head` on. */
  private appends: Append[] = [];
  private head = 0;
  /** Where the last append that is there ended; it counts while others wait. */
  private reached: LogOffsetMetadata | undefined;
  /** Hears when there is more than before, in a turn of its own. */
  onProgress: (() => void) | undefined;

  constructor(logEnd: () => LogOffsetMetadata, fail: (error: Error) => void) {
    this.logEnd = logEnd;
    this.fail = fail;
  }

  /** Everything below is in the page cache. */
  get end(): LogOffsetMetadata {
    const { reached } = this;
    return reached === undefined || this.head === this.appends.length ? this.logEnd() : reached;
  }

  /** Nothing is on its way to the files, be it records or a cut. */
  get isSettled(): boolean {
    return this.head === this.appends.length && this.active?.isSettled !== false;
  }

  /** Resolves when what was appended or cut before the call is in the files; throws KAFKA_STORAGE_ERROR. */
  async settled(): Promise<void> {
    const segments = new Set(this.appends.slice(this.head).map(({ segment }) => segment));
    if (this.active !== undefined) segments.add(this.active);
    try {
      await Promise.all(Array.from(segments, (segment) => segment.settled()));
    } catch (error) {
      if (!isDiskError(error)) throw error;
      throw storageError(`records cannot be written: ${error.message}`, error);
    }
    // Another file may have been the first to fail, and the log been closed with its directory.
    const isGivenUp = ({ segment, end }: Append) =>
      segment.isSettled && segment.writtenBytes < end.positionInSegment;
    if (this.appends.slice(this.head).some(isGivenUp))
      throw storageError('records cannot be written: their log is closed');
  }

  /** What is appended until the callback under way has returned goes to the file in one call, at half the cost of five. */
  gather(): void {
    if (this.active?.isSettled === true) this.active.holdWritesUntil(Promise.resolve());
  }

  /** Appends go to this segment from now on. */
  follow(segment: LogSegment): void {
    this.active = segment;
    segment.writeBehind({
      written: () => {
        this.advance();
        this.onProgress?.();
      },
      failed: (error) => {
        if (!isDiskError(error)) throw error;
        this.fail(error);
      },
    });
  }

  /** The log ended at `before`, and `segment` has more now. */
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
    if (this.head === this.appends.length || this.head > 1024) this.keep(() => true);
  }

  /** The log has been cut; its end lies in `segment`. */
  truncated(segment: LogSegment): void {
    const end = this.logEnd();
    if (segment !== this.active) this.follow(segment);
    // Also one that ends where the log does now: it may be in the segment before, and on its way.
    this.keep((append) => append.end.messageOffset <= end.messageOffset);
    if (segment.writtenBytes < end.positionInSegment) this.appends.push({ end, segment });
  }

  /** The segments are no part of the log any more. */
  discarded(segments: readonly LogSegment[]): void {
    this.keep(({ segment }) => !segments.includes(segment));
  }

  private keep(isKept: (append: Append) => boolean): void {
    this.appends = this.appends.slice(this.head).filter(isKept);
    this.head = 0;
  }
}
