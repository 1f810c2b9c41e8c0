import type { Disk, DiskFile } from '../../env/disk.ts';
import { FileSystemError } from '../../env/memory/file-system-error.ts';
import { overriding } from './overriding.ts';

/** Wraps a disk so that writes fail with ENOSPC whenever `refuses` returns true. */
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
      // Reported as unsupported, so that callers fall back to the write methods above.
      writeDurably: () => undefined,
      writeThrough: () => undefined,
    });
  };
  const openAsync = disk.openAsync?.bind(disk);
  return overriding(disk, {
    open: (path, mode, permissions) => faulty(disk.open(path, mode, permissions)),
    ...(openAsync && { openAsync: (path, mode) => openAsync(path, mode).then(faulty) }),
  });
}
