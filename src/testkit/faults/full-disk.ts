import type { Disk, DiskFile } from '../../env/disk.ts';
import { FileSystemError } from '../../env/memory/file-system-error.ts';
import { overriding } from './overriding.ts';

/** A disk on which each write that `refuses` says so of fails as on a full one. */
export function withFaultyDisk(disk: Disk, refuses: () => boolean): Disk {
  const faulty = (file: DiskFile): DiskFile => {
    const check = (): void => {
      if (refuses()) throw new FileSystemError('ENOSPC', `no space left for ${file.path}`);
    };
    return overriding(file, {
      write(chunks, position) {
        check();
        file.write(chunks, position);
      },
      writeAsync(chunks, position) {
        check();
        return file.writeAsync?.(chunks, position);
      },
      // Whoever is told that this cannot be done takes one of the others.
      writeDurably: () => undefined,
    });
  };
  const openAsync = disk.openAsync?.bind(disk);
  return overriding(disk, {
    open: (path, mode, permissions) => faulty(disk.open(path, mode, permissions)),
    ...(openAsync && { openAsync: (path, mode) => openAsync(path, mode).then(faulty) }),
  });
}
