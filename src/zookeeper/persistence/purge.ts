import type { Env } from '../../env/env.ts';
import { removeAsync } from '../../env/off-thread.ts';
import { listLogs, listSnapshots, logsFrom, type SnapshotFile } from './file-names.ts';
import { looksComplete } from './snapshot-reader.ts';

/** Minimum number of snapshots to keep, in case one or two are damaged. */
export const MIN_SNAPSHOTS_KEPT = 3;

/**
 * Removes snapshots older than the newest `retainCount` complete ones, and the logs that those do not need
 * (PurgeTxnLog). Returns the removed paths. `checkHeld` throws if another server has taken over the
 * directories.
 */
export async function purge(
  env: Pick<Env, 'disk' | 'log'>,
  directories: { snapDirectory: string; logDirectory: string },
  retainCount: number,
  checkHeld: () => void = () => {},
): Promise<string[]> {
  const { disk, log } = env;
  const snapshots = listSnapshots(disk, directories.snapDirectory);
  let oldest: SnapshotFile | undefined;
  let kept = 0;
  for (const snapshot of snapshots) {
    if (!(await looksComplete(disk, snapshot))) continue;
    oldest = snapshot;
    kept++;
    if (kept >= Math.max(retainCount, MIN_SNAPSHOTS_KEPT)) break;
  }
  if (oldest === undefined) return [];
  const logs = listLogs(disk, directories.logDirectory);
  // The log that starts before the oldest snapshot may extend past it.
  const neededLogs = new Set(logsFrom(logs, oldest.zxid));
  const removable = [
    ...snapshots.filter((snapshot) => snapshot.zxid < oldest.zxid),
    ...logs.filter((file) => file.zxid < oldest.zxid && !neededLogs.has(file)),
  ];
  for (const { path } of removable) {
    checkHeld();
    log.info('purging a file', { path });
    await removeAsync(disk, path);
  }
  return removable.map((file) => file.path);
}
