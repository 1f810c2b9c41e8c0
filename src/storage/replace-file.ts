import { dirname } from 'node:path';
import type { Disk, DiskFile } from '../env/disk.ts';
import { openAsync, removeAsync, renameAsync, syncDirectoryAsync, writeAsync } from '../env/off-thread.ts';

/** Where the new content waits until it takes the old one's place. */
function temporaryPath(path: string): string {
  return `${path}.tmp`;
}

function openTemporary(disk: Disk, path: string, permissions?: number): DiskFile {
  const temporary = temporaryPath(path);
  // What an interrupted replacement left behind.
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
 * Replaces a file, or creates it, so that at every moment a crash leaves the old content or the new one: the new
 * content is written beside it, synced, renamed over it, and the directory synced. Blocks until it is durable.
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
 * As {@link replaceFile}, waiting for the disk off the main thread. One replacement of a path at a time; `isWanted` is
 * asked before the new content takes its place, which a later one may have done meanwhile, or another directory of that name
 * may be. So that its answer holds, the draft is made and renamed on the main thread.
 */
export async function replaceFileAsync(
  disk: Disk,
  path: string,
  content: Uint8Array,
  isWanted: () => boolean = () => true,
  permissions?: number,
): Promise<void> {
  const file = openTemporary(disk, path, permissions);
  try {
    try {
      const written = writeAsync(file, [content], 0);
      if (written !== undefined) await written;
    } catch (error) {
      if (isWanted()) disk.remove(temporaryPath(path));
      throw error;
    }
    await file.sync();
  } finally {
    file.close();
  }
  if (!isWanted()) return;
  disk.rename(temporaryPath(path), path);
  await syncDirectoryAsync(disk, dirname(path));
}

/** As {@link replaceFileAsync}, with names changed off the main thread too: for a directory that is never renamed. */
export async function replaceFileAside(
  disk: Disk,
  path: string,
  content: Uint8Array,
  isWanted: () => boolean,
): Promise<void> {
  const temporary = temporaryPath(path);
  await removeAsync(disk, temporary);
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
