import type { Disk, DiskFile } from '../../../env/disk.ts';
import { openAsync } from '../../../env/off-thread.ts';
import type { ReadableFile } from './file-io.ts';
import { isMissing } from './log-error.ts';
import { SegmentGoneError } from './segment-errors.ts';

/**
 * A file of a segment that is open only while it is used: a broker has thousands of them, and the number of descriptors is
 * limited. It may be renamed, and another file get its name, while a thread is on its way to open it.
 */
export class NamedFile implements ReadableFile {
  private readonly disk: Disk;
  /** Whoever renames the file sets it in the same turn. */
  path: string;
  /** It is on its way out, and `path` is not kept up. */
  isRetired = false;

  constructor(disk: Disk, path: string) {
    this.disk = disk;
    this.path = path;
  }

  read(target: Uint8Array, position: number): number {
    return this.use('read', (file) => file.read(target, position));
  }

  async readAsync(target: Uint8Array, position: number): Promise<number> {
    const count = await this.useAsync('read', (file) => file.readAsync(target, position));
    if (count === undefined) throw new SegmentGoneError(`${this.path} has left its log`);
    return count;
  }

  use<T>(mode: 'read' | 'write', action: (file: DiskFile) => T): T {
    const file = this.disk.open(this.path, mode);
    try {
      return action(file);
    } finally {
      file.close();
    }
  }

  /** Does nothing once the file is retired. */
  async useAsync<T>(mode: 'read' | 'update', action: (file: DiskFile) => Promise<T>): Promise<T | undefined> {
    while (!this.isRetired) {
      const { path } = this;
      const isOurs = (): boolean => this.path === path && !this.isRetired;
      const file = await openAsync(this.disk, path, mode).catch((error: unknown) => {
        if (isOurs() || !isMissing(error)) throw error;
        return undefined;
      });
      try {
        if (file !== undefined && isOurs()) return await action(file);
      } finally {
        file?.close();
      }
    }
    return undefined;
  }
}
