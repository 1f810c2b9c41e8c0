import type { SimDisk } from '../../../src/env/sim/sim-disk.ts';

/** The ways in which the log of a stopped broker disappears. */
export const LOG_LOSSES = [
  'a replaced disk',
  'an emptied log directory',
  'a deleted partition directory',
  'deleted segments',
  'a restored backup',
] as const;

export type LogLoss = (typeof LOG_LOSSES)[number];

/** After this pause, the segments have all records of the journal. */
export const SEGMENT_DELAY_MS = 20;

/** As on a disk that has not made its syncs, so that no replay restores what a test removes from a segment. */
export function loseJournal(disk: SimDisk): void {
  for (const [path] of [...disk.tree.files()])
    if (path.endsWith('.journal')) disk.change({ kind: 'remove', path });
}

/** Removes a file, or a directory with its contents. */
export function removeTree(disk: SimDisk, path: string): void {
  const kind = disk.tree.stat(path)?.kind;
  if (kind === undefined) return;
  if (kind === 'directory') for (const name of disk.tree.list(path)) removeTree(disk, `${path}/${name}`);
  disk.change({ kind: kind === 'directory' ? 'removeDirectory' : 'remove', path });
}

/** Takes the log `name` from a stopped broker. `restore` brings back an earlier state of the log directory. */
export function loseLog(
  loss: LogLoss,
  { disk, logDir, name, restore }: { disk: SimDisk; logDir: string; name: string; restore: () => void },
): void {
  const removeIn = (directory: string, isLost: (name: string) => boolean): void => {
    for (const each of disk.tree.list(directory).filter(isLost)) removeTree(disk, `${directory}/${each}`);
  };
  if (loss === 'a replaced disk' || loss === 'a restored backup') removeTree(disk, logDir);
  if (loss === 'a restored backup') restore();
  // As `rm -rf DIR/*`, which leaves hidden files.
  if (loss === 'an emptied log directory') removeIn(logDir, (each) => !each.startsWith('.'));
  if (loss === 'a deleted partition directory') removeTree(disk, `${logDir}/${name}`);
  if (loss === 'deleted segments') removeIn(`${logDir}/${name}`, (each) => /^\d/.test(each));
}
