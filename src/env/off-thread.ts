/**
 * Disk calls that run off the main thread. For a user-supplied disk without async methods, they run
 * synchronously.
 */
import type { Disk, DiskFile, DiskStat, Volume } from './disk.ts';

export function writeAsync(
  file: DiskFile,
  chunks: readonly Uint8Array[],
  position: number,
): Promise<void> | undefined {
  if (file.writeAsync !== undefined) return file.writeAsync(chunks, position);
  file.write(chunks, position);
  return undefined;
}

export async function writeThrough(file: DiskFile, bytes: Uint8Array, position: number): Promise<void> {
  const written = file.writeThrough?.(bytes, position);
  await (written ?? writeAsync(file, [bytes], position));
  if (written === undefined) await file.sync();
}

export function truncateAsync(file: DiskFile, length: number): Promise<void> | undefined {
  if (file.truncateAsync !== undefined) return file.truncateAsync(length);
  file.truncate(length);
  return undefined;
}

export function openAsync(disk: Disk, path: string, mode: 'read' | 'update' | 'create'): Promise<DiskFile> {
  return disk.openAsync?.(path, mode) ?? inTurn(() => disk.open(path, mode === 'update' ? 'write' : mode));
}

/** Like `Disk.open` in `write` mode: creates the file if it is missing. */
export function openOrCreateAsync(disk: Disk, path: string): Promise<DiskFile> {
  return openAsync(disk, path, 'create').catch((error: unknown) => {
    if ((error as { code?: unknown } | null)?.code !== 'EEXIST') throw error;
    return openAsync(disk, path, 'update');
  });
}

export function statAsync(disk: Disk, path: string): Promise<DiskStat | undefined> {
  return disk.statAsync?.(path) ?? inTurn(() => disk.stat(path));
}

export function listAsync(disk: Disk, path: string): Promise<string[]> {
  return disk.listAsync?.(path) ?? inTurn(() => disk.list(path));
}

export function volumeAsync(disk: Disk, path: string): Promise<Volume> {
  return disk.volumeAsync?.(path) ?? inTurn(() => disk.volume(path));
}

export function renameAsync(disk: Disk, from: string, to: string): Promise<void> {
  return disk.renameAsync?.(from, to) ?? inTurn(() => disk.rename(from, to));
}

export function removeAsync(disk: Disk, path: string): Promise<void> {
  return disk.removeAsync?.(path) ?? inTurn(() => disk.remove(path));
}

export function removeDirectoryAsync(disk: Disk, path: string): Promise<void> {
  return disk.removeDirectoryAsync?.(path) ?? inTurn(() => disk.removeDirectory(path));
}

export function syncDirectoryAsync(disk: Disk, path: string): Promise<void> {
  return disk.syncDirectoryAsync?.(path) ?? inTurn(() => disk.syncDirectory(path));
}

/** Runs synchronous disk calls now, and again in later turns while another program has `path` open. */
export function retryWhileHeld<T>(disk: Disk, path: string, calls: () => T): Promise<T> {
  return disk.heldFiles?.retry(path, calls) ?? inTurn(calls);
}

/** For calls that this process's own open files can prevent, so that waiting would not help. */
export function withoutRetries<T>(disk: Disk, calls: () => T): T {
  return disk.heldFiles === undefined ? calls() : disk.heldFiles.withoutRetries(calls);
}

async function inTurn<T>(work: () => T): Promise<T> {
  return work();
}
