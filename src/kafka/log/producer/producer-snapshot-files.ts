import type { Disk, DiskFile } from '../../../env/disk.ts';
import { writeAsync } from '../../../env/off-thread.ts';
import { FileSuffix, offsetFileName, offsetOfFileName } from '../common/file-names.ts';

/** The snapshot files in a log's directory, by offset. */
export class ProducerSnapshotFiles {
  private readonly disk: Disk;
  private directory: string;
  /** Ascending. */
  private offsets: number[] = [];
  /** Contents of snapshots whose write is in flight. */
  private readonly pendingWrites = new Map<number, Buffer>();

  constructor(disk: Disk, directory: string) {
    this.disk = disk;
    this.directory = directory;
    this.reload();
  }

  /** Lists the directory again. */
  reload(): void {
    const names = this.disk.list(this.directory).filter((name) => name.endsWith(FileSuffix.producerSnapshot));
    const offsets = names.map(offsetOfFileName).filter((offset) => offset !== undefined);
    this.offsets = offsets.sort((a, b) => a - b);
  }

  get all(): readonly number[] {
    return this.offsets;
  }

  get latest(): number | undefined {
    return this.offsets.at(-1);
  }

  path(offset: number): string {
    return `${this.directory}/${offsetFileName(offset, FileSuffix.producerSnapshot)}`;
  }

  read(offset: number): Buffer {
    return this.pendingWrites.get(offset) ?? this.disk.readFile(this.path(offset));
  }

  /** Writes a snapshot; with `sync` it is durable on return. */
  write(offset: number, bytes: Buffer, sync: boolean): void {
    const file = this.create(offset);
    try {
      file.write([bytes], 0);
      if (sync) file.syncNow();
    } finally {
      file.close();
    }
  }

  /**
   * Resolves when the snapshot is durable. Creates the file synchronously, so that a truncation finds and
   * removes it. A partial file left by a crash fails its checksum.
   */
  writeAsync(offset: number, bytes: Buffer): Promise<void> {
    return this.fill(this.create(offset), offset, bytes);
  }

  private async fill(file: DiskFile, offset: number, bytes: Buffer): Promise<void> {
    this.pendingWrites.set(offset, bytes);
    try {
      await writeAsync(file, [bytes], 0);
      await file.sync();
    } finally {
      if (this.pendingWrites.get(offset) === bytes) this.pendingWrites.delete(offset);
      file.close();
    }
  }

  /** Always creates a new file, because a write to an earlier snapshot's file may be in flight. */
  private create(offset: number): DiskFile {
    if (this.disk.stat(this.path(offset)) !== undefined) this.disk.remove(this.path(offset));
    this.forget(offset);
    const file = this.disk.open(this.path(offset), 'write');
    this.offsets.push(offset);
    this.offsets.sort((a, b) => a - b);
    return file;
  }

  remove(offset: number): void {
    this.forget(offset);
    this.disk.remove(this.path(offset));
  }

  /** Renames a snapshot for later deletion and returns its new path. */
  markDeleted(offset: number): string | undefined {
    if (!this.offsets.includes(offset)) return undefined;
    this.forget(offset);
    const path = this.path(offset);
    if (this.disk.stat(path) === undefined) return undefined;
    this.disk.rename(path, path + FileSuffix.deleted);
    return path + FileSuffix.deleted;
  }

  /**
   * Calls {@link ProducerSnapshotFiles.markDeleted} for each offset. Returns the paths of the snapshots that
   * existed.
   */
  markAllDeleted(offsets: readonly number[]): string[] {
    return offsets.map((offset) => this.markDeleted(offset)).filter((path) => path !== undefined);
  }

  moved(directory: string): void {
    this.directory = directory;
  }

  /**
   * Removes snapshots that belong to no segment, except the last one when it is past every segment's base: it was
   * taken at the log end by a clean shutdown.
   */
  removeStray(segmentBaseOffsets: readonly number[]): void {
    this.reload();
    const bases = new Set(segmentBaseOffsets);
    const strays = this.offsets.filter((offset) => !bases.has(offset));
    const last = strays.pop();
    for (const stray of strays) this.remove(stray);
    const lastBase = segmentBaseOffsets.at(-1);
    if (last !== undefined && lastBase !== undefined && last < lastBase) this.remove(last);
  }

  private forget(offset: number): void {
    this.pendingWrites.delete(offset);
    this.offsets = this.offsets.filter((each) => each !== offset);
  }
}
