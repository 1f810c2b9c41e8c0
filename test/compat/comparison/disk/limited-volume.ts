import type { DiskFile, Volume } from '../../../../src/env/disk.ts';
import type { Env } from '../../../../src/env/env.ts';
import { FileSystemError } from '../../../../src/env/memory/file-system-error.ts';
import type { SimHost } from '../../../../src/env/sim/sim-host.ts';
import { overriding } from '../../../../src/testkit/faults/overriding.ts';

const BLOCK_BYTES = 4096;
const STATFS_MS = 2;

const inBlocks = (bytes: number): number => Math.ceil(bytes / BLOCK_BYTES) * BLOCK_BYTES;

/** A volume with blocks and sparse files, which directories of several simulated hosts can share. */
export class LimitedVolume {
  /** What other programs use. */
  foreignBytes = 0;
  /** Changes what `statfs` returns. */
  report = (volume: Volume): Volume => volume;
  /** What may be written before the files are counted again, which is slow with many partitions. */
  private uncheckedBytes = 0;
  private readonly totalBytes: number;
  private readonly mounts = new Map<string, { host: SimHost; directory: string }>();

  constructor(totalBytes: number) {
    this.totalBytes = totalBytes;
  }

  /** What the servers use. */
  get usedBytes(): number {
    let used = 0;
    for (const { host, directory } of this.mounts.values())
      for (const [, file] of host.disk.tree.files(directory))
        used += inBlocks(Math.min(file.size, file.allocatedBytes));
    return used;
  }

  get freeBytes(): number {
    return Math.max(0, this.totalBytes - this.foreignBytes - this.usedBytes);
  }

  /** Another program takes or returns space, so that this much is free. */
  leave(freeBytes: number): void {
    this.foreignBytes += this.freeBytes - freeBytes;
    this.uncheckedBytes = 0;
  }

  /** Returns an environment of `host` in which `directory` is on this volume. */
  mount(env: Env, host: SimHost, directory: string): Env {
    this.mounts.set(`${host.name}${directory}`, { host, directory });
    const { disk, timers } = env;
    const isHere = (path: string): boolean => `${path}/`.startsWith(`${directory}/`);
    const limited = (file: DiskFile): DiskFile => (isHere(file.path) ? this.limited(file) : file);
    const volume = (path: string): Volume =>
      isHere(path)
        ? this.report({ totalBytes: this.totalBytes, usableBytes: this.freeBytes })
        : disk.volume(path);
    const openAsync = disk.openAsync?.bind(disk);
    const mounted = overriding(disk, {
      volume,
      open: (path, mode, permissions) => limited(disk.open(path, mode, permissions)),
      ...(openAsync && { openAsync: (path, mode) => openAsync(path, mode).then(limited) }),
    });
    const volumeAsync = (path: string): Promise<Volume> =>
      new Promise((resolve) => timers.after(STATFS_MS, resolve.bind(undefined, volume(path))));
    return { ...env, disk: Object.create(mounted, { volumeAsync: { value: volumeAsync } }) };
  }

  private fits(bytes: number): boolean {
    this.uncheckedBytes -= bytes;
    if (this.uncheckedBytes >= 0) return true;
    const leftBytes = this.freeBytes - bytes;
    this.uncheckedBytes = leftBytes / 4;
    return leftBytes >= 0;
  }

  private limited(file: DiskFile): DiskFile {
    const check = (chunks: readonly Uint8Array[], position: number): void => {
      const end = chunks.reduce((sum, { length }) => sum + length, position);
      // ZooKeeper fills a sparse file with zeros in whole blocks, and then overwrites them.
      const isOverwrite = end <= file.size() && end - position < BLOCK_BYTES;
      const neededBytes = isOverwrite ? 0 : inBlocks(end) - inBlocks(position);
      if (neededBytes === 0 || this.fits(neededBytes)) return;
      file.write([Buffer.concat(chunks).subarray(0, this.freeBytes)], position);
      throw new FileSystemError('ENOSPC', `no space left for ${file.path}`);
    };
    return overriding(file, {
      write(chunks, position) {
        check(chunks, position);
        file.write(chunks, position);
      },
      writeAsync(chunks, position) {
        check(chunks, position);
        return file.writeAsync?.(chunks, position);
      },
      writeDurably: () => undefined,
      writeThrough: () => undefined,
    });
  }
}
