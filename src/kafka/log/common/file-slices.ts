import type { LateBytes } from '../../../base/byte-writer.ts';
import type { FileSink } from '../../../env/net.ts';
import type { ReadableFile } from './file-io.ts';

/** What was promised to a reader is not in the log's file any more. */
export class SliceGoneError extends Error {
  override name = 'SliceGoneError';
}

interface SlicedFile extends ReadableFile {
  readonly path: string;
  /** As {@link FileSink.sendFile}. */
  sendTo(sink: FileSink, position: number, length: number): Promise<number> | undefined;
}

/** A part of a segment's file that is read later than it was promised. To be closed, whether it was read or not. */
export class FileSlice implements LateBytes {
  readonly length: number;
  private readonly owner: FileSlices;
  private readonly position: number;
  private readonly isCommitted: boolean;
  private isTruncated = false;

  constructor(owner: FileSlices, position: number, length: number, isCommitted: boolean) {
    this.isCommitted = isCommitted;
    this.owner = owner;
    this.position = position;
    this.length = length;
  }

  /** The log has no more use for the file: only its slices keep it. */
  get isLeftOver(): boolean {
    return this.owner.isLeftOver;
  }

  async readInto(target: Buffer, from: number): Promise<void> {
    this.check();
    const count = await this.owner.file.readAsync(target, this.position + from);
    // Other records may have come there while the disk was waited for.
    this.check();
    if (count < target.length) throw new SliceGoneError(`${this.owner.file.path} ends too early`);
  }

  /** A socket refers to the file until its peer has read: so not for records that the next leader may replace. */
  sendTo(sink: FileSink, from: number): Promise<number> | undefined {
    if (!this.isCommitted || this.isTruncated) return undefined;
    return this.owner.file.sendTo(sink, this.position + from, this.length - from)?.then((count) => {
      this.check();
      return count;
    });
  }

  /** The file ends here from now on. */
  cut(fileBytes: number): void {
    if (this.position + this.length > fileBytes) this.isTruncated = true;
  }

  close(): void {
    this.owner.closed(this);
  }

  private check(): void {
    if (this.isTruncated) throw new SliceGoneError(`${this.owner.file.path} was truncated meanwhile`);
  }
}

/**
 * The slices of one file. They share its descriptor, which stays open for them when the log closes or removes the file:
 * nothing is ever overwritten in there, only cut off.
 */
export class FileSlices {
  readonly file: SlicedFile;
  private readonly close: () => void;
  private readonly open = new Set<FileSlice>();
  private isReleased = false;

  constructor(file: SlicedFile, close: () => void) {
    this.file = file;
    this.close = close;
  }

  get isLeftOver(): boolean {
    return this.isReleased;
  }

  /** `isCommitted`: all of it lies below the high watermark. */
  take(position: number, length: number, isCommitted = false): FileSlice {
    const slice = new FileSlice(this, position, length, isCommitted);
    this.open.add(slice);
    return slice;
  }

  cut(fileBytes: number): void {
    for (const slice of this.open) slice.cut(fileBytes);
  }

  closed(slice: FileSlice): void {
    if (this.open.delete(slice) && this.isReleased && this.open.size === 0) this.close();
  }

  /** The log needs the file no longer: it is closed now, or with its last slice. */
  closeFile(): void {
    this.isReleased = true;
    if (this.open.size === 0) this.close();
  }
}
