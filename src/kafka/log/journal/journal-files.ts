import type { Disk } from '../../../env/disk.ts';
import { removeAsync, renameAsync, syncDirectoryAsync } from '../../../env/off-thread.ts';
import { journalFileId } from './journal-format.ts';

/** While this file exists, the others are being removed. A part of a journal could restore truncated records. */
const OBSOLETE = 'write-ahead.obsolete';

/** The paths of the journal files that a start must replay, with their ids. */
export function journalFilesIn(disk: Disk, logDir: string): Map<string, number> {
  const names = disk.list(logDir);
  const files = new Map<string, number>();
  for (const name of names.includes(OBSOLETE) ? [] : names) {
    const id = journalFileId(name);
    if (id !== undefined) files.set(`${logDir}/${name}`, id);
  }
  return files;
}

/** Durably removes a journal that is not in use, and whose logs are synced. */
export async function removeJournal(disk: Disk, logDir: string): Promise<void> {
  const names = disk.list(logDir);
  const [first, ...others] = names.filter((name) => journalFileId(name) !== undefined);
  if (first !== undefined) await renameAsync(disk, `${logDir}/${first}`, `${logDir}/${OBSOLETE}`);
  else if (!names.includes(OBSOLETE)) return;
  for (const name of [...others, OBSOLETE]) await removeAsync(disk, `${logDir}/${name}`);
  await syncDirectoryAsync(disk, logDir);
}
