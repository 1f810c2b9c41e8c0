import type { Disk, DiskFile } from '../../../env/disk.ts';
import { openAsync } from '../../../env/off-thread.ts';
import type { ReadableFile } from './file-io.ts';
import { isMissing } from './log-error.ts';
import { SegmentGoneError } from './segment-errors.ts';

/**
 * A segment file that is open only while in use, because a broker has thousands and file descriptors are
 * limited. It may be renamed, and its name reused, while an asynchronous open is in flight.
 */
export class NamedFile implements ReadableFile {
  private readonly disk: Disk;
  /** Must be updated in the same turn as a rename. */
  path: string;
  /** The file is being deleted, and `path` is no longer updated. */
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
    if (count === undefined) throw new SegmentGoneError(`${this.path} has been removed from its log`);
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
