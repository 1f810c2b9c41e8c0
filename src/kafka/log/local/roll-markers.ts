import type { Disk } from '../../../env/disk.ts';
import { FileSuffix, offsetFileName, offsetOfFileName } from '../common/file-names.ts';

export const MARKER_NAME: RegExp = /^\d{20}\.after-(\d{1,15})\.deleted$/;

/**
 * Empty files that exist from a roll until the previous segment is flushed. The name has the base offset of the new segment
 * and the size of the previous one, so that recovery can distinguish records lost in a power failure from a gap left by
 * compaction. The suffix `.deleted` makes brokers that do not know these files remove them before they compact the log.
 */
export class RollMarkers {
  private readonly disk: Disk;
  private directory: string;
  /** Size of the previous segment, by base offset. */
  private readonly sizes = new Map<number, number>();

  constructor(disk: Disk, directory: string) {
    this.disk = disk;
    this.directory = directory;
  }

  /** Registers a file found in the directory; false when it is not a marker. */
  load(name: string): boolean {
    const baseOffset = offsetOfFileName(name);
    const bytes = MARKER_NAME.exec(name)?.[1];
    if (baseOffset === undefined || bytes === undefined || this.sizes.has(baseOffset)) return false;
    this.sizes.set(baseOffset, Number(bytes));
    return true;
  }

  /** The size that the segment before this base offset must have; 0 when there is no marker. */
  bytesBefore(baseOffset: number): number {
    return this.sizes.get(baseOffset) ?? 0;
  }

  /** Call before the segment's files are created: the marker must not become durable after them. */
  add(baseOffset: number, previousBytes: number): void {
    this.disk.open(this.path(baseOffset, previousBytes), 'write').close();
    this.sizes.set(baseOffset, previousBytes);
  }

  removeWhere(isObsolete: (baseOffset: number) => boolean): void {
    for (const [baseOffset, bytes] of this.sizes) {
      if (!isObsolete(baseOffset)) continue;
      this.disk.remove(this.path(baseOffset, bytes));
      this.sizes.delete(baseOffset);
    }
  }

  moved(directory: string): void {
    this.directory = directory;
  }

  /** Stops managing the marker files and leaves them on disk. */
  abandon(): void {
    this.sizes.clear();
  }

  private path(baseOffset: number, bytes: number): string {
    return `${this.directory}/${offsetFileName(baseOffset, `.after-${bytes}${FileSuffix.deleted}`)}`;
  }
}
