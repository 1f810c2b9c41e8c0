import { dirname } from 'node:path';
import type { Disk, DiskFile } from '../env/disk.ts';
import {
  openAsync,
  removeAsync,
  renameAsync,
  retryWhileHeld,
  syncDirectoryAsync,
  writeAsync,
} from '../env/off-thread.ts';

/** Path of the temporary file that is renamed over `path`. */
function temporaryPath(path: string): string {
  return `${path}.tmp`;
}

function openTemporary(disk: Disk, path: string, permissions?: number): DiskFile {
  const temporary = temporaryPath(path);
  // Remove any leftover from an interrupted replacement.
  disk.remove(temporary);
  return disk.open(temporary, 'create', permissions);
}

function writeTemporary(disk: Disk, path: string, content: Uint8Array, permissions?: number): DiskFile {
  const file = openTemporary(disk, path, permissions);
  try {
    file.write([content], 0);
  } catch (error) {
    file.close();
    disk.remove(temporaryPath(path));
    throw error;
  }
  return file;
}

/**
 * Atomically replaces or creates a file, so that a crash leaves either the old or the new content: writes a
 * temporary file, syncs it, renames it and syncs the directory. Blocks until the result is durable.
 */
export function replaceFile(disk: Disk, path: string, content: Uint8Array, permissions?: number): void {
  const file = writeTemporary(disk, path, content, permissions);
  try {
    file.syncNow();
  } finally {
    file.close();
  }
  disk.rename(temporaryPath(path), path);
  disk.syncDirectory(dirname(path));
}

/**
 * Like {@link replaceFile}, but writes and syncs off the main thread. Calls for one path must not overlap.
 * `isWanted` is checked before each attempt to rename, because a later write may have superseded this one or another
 * directory may now have that name. The temporary file is created and renamed on the main thread, so that the
 * check cannot become stale.
 */
export async function replaceFileAsync(
  disk: Disk,
  path: string,
  content: Uint8Array,
  isWanted: () => boolean = () => true,
  permissions?: number,
): Promise<void> {
  const temporary = temporaryPath(path);
  let attempts = 0;
  const file = await retryWhileHeld(disk, temporary, () =>
    attempts++ === 0 || isWanted() ? openTemporary(disk, path, permissions) : undefined,
  );
  if (file === undefined) return;
  try {
    try {
      const written = writeAsync(file, [content], 0);
      if (written !== undefined) await written;
    } catch (error) {
      if (isWanted()) disk.remove(temporary);
      throw error;
    }
    await file.sync();
  } finally {
    file.close();
  }
  const isReplaced = await retryWhileHeld(disk, path, () => {
    if (!isWanted()) return false;
    disk.rename(temporary, path);
    return true;
  });
  if (isReplaced) await syncDirectoryAsync(disk, dirname(path));
}

/**
 * Like {@link replaceFileAsync}, but also creates and renames off the main thread. Only for directories that
 * are never renamed.
 */
export async function replaceFileAside(
  disk: Disk,
  path: string,
  content: Uint8Array,
  isWanted: () => boolean,
): Promise<void> {
  await removeAsync(disk, temporaryPath(path));
  await createFileAside(disk, path, content, isWanted);
}

/** Like {@link replaceFileAside}, where no temporary file can be left over. */
export async function createFileAside(
  disk: Disk,
  path: string,
  content: Uint8Array,
  isWanted: () => boolean = () => true,
): Promise<void> {
  const temporary = temporaryPath(path);
  const file = await openAsync(disk, temporary, 'create');
  try {
    await writeAsync(file, [content], 0);
    await file.sync();
  } catch (error) {
    await removeAsync(disk, temporary);
    throw error;
  } finally {
    file.close();
  }
  if (!isWanted()) return;
  await renameAsync(disk, temporary, path);
  await syncDirectoryAsync(disk, dirname(path));
}
