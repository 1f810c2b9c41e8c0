import type { Disk } from '../../../env/disk.ts';
import type { Env } from '../../../env/env.ts';
import { removeDirectoryAsync, renameAsync, statAsync, syncDirectoryAsync } from '../../../env/off-thread.ts';
import { asideDirectoryName, JOURNAL_DIRECTORY } from '../common/directory-names.ts';
import { isMissing } from '../common/log-error.ts';
import { journalFileId } from './journal-format.ts';

export function journalDirectoryOf(logDir: string): string {
  return `${logDir}/${JOURNAL_DIRECTORY}`;
}

/** Returns false if it exists. Does not create the log directory, which would hide its deletion. */
export async function createJournalDirectory(disk: Disk, logDir: string): Promise<boolean> {
  const directory = journalDirectoryOf(logDir);
  if ((await statAsync(disk, directory)) !== undefined) return false;
  if (disk.createDirectoryAsync === undefined) disk.makeDirectory(directory);
  else await disk.createDirectoryAsync(directory);
  return true;
}

/** If another program has deleted the directory, it has no names to sync, and the next file creates it again. */
export async function syncJournalDirectory(disk: Disk, logDir: string): Promise<void> {
  try {
    await syncDirectoryAsync(disk, journalDirectoryOf(logDir));
  } catch (error) {
    if (!isMissing(error)) throw error;
  }
}

/** The paths of the journal files that a start must replay, with their ids. */
export function journalFilesIn(disk: Disk, logDir: string): Map<string, number> {
  const directory = journalDirectoryOf(logDir);
  const files = new Map<string, number>();
  for (const name of disk.stat(directory) === undefined ? [] : disk.list(directory)) {
    const id = journalFileId(name);
    if (id !== undefined) files.set(`${directory}/${name}`, id);
  }
  return files;
}

/**
 * Removes a journal that is not in use, and whose logs are synced. A part of a journal could restore truncated records, so
 * it is first renamed like a deleted log, which any broker removes after a crash.
 */
export async function removeJournal({ disk, random }: Env, logDir: string): Promise<void> {
  const directory = journalDirectoryOf(logDir);
  if ((await statAsync(disk, directory)) === undefined) return;
  const aside = `${logDir}/${asideDirectoryName({ topic: 'obsolete-journal', partition: 0 }, 'delete', random)}`;
  await renameAsync(disk, directory, aside);
  await syncDirectoryAsync(disk, logDir);
  await removeDirectoryAsync(disk, aside);
}
