import type { Disk } from '../../env/disk.ts';
import { replaceFile, replaceFileAsync } from '../../storage/replace-file.ts';
import { DAMAGED_DATA_REMEDY, PersistenceError } from './persistence-error.ts';

/** The files in which an ensemble member stores its accepted epoch and its current epoch. */
export type EpochName = 'acceptedEpoch' | 'currentEpoch';

const MAX_EPOCH = 0x7fff_ffff;

/** The epoch in the file, a bare decimal number; undefined when there is no file. Throws PersistenceError. */
export function readEpoch(disk: Disk, directory: string, name: EpochName): number | undefined {
  const path = `${directory}/${name}`;
  if (disk.stat(path) === undefined) return undefined;
  const text = disk.readFile(path).toString('utf8').split('\n', 1)[0]?.trim() ?? '';
  const epoch = Number(text);
  if (!/^\d{1,10}$/.test(text) || epoch > MAX_EPOCH) {
    throw new PersistenceError(
      `${path} holds "${text.slice(0, 40)}" instead of an epoch. ${DAMAGED_DATA_REMEDY}`,
    );
  }
  return epoch;
}

/**
 * Resolves once the epoch is durable. `checkHeld` throws if another server, which may have accepted a later
 * epoch, has taken over the directory.
 */
export function writeEpoch(
  disk: Disk,
  directory: string,
  name: EpochName,
  epoch: number,
  checkHeld: () => void,
): Promise<void> {
  return replaceFileAsync(disk, `${directory}/${name}`, Buffer.from(String(epoch)), () => {
    checkHeld();
    return true;
  });
}

/** Synchronous version of {@link writeEpoch}, for startup. */
export function writeEpochNow(disk: Disk, directory: string, name: EpochName, epoch: number): void {
  replaceFile(disk, `${directory}/${name}`, Buffer.from(String(epoch)));
}
