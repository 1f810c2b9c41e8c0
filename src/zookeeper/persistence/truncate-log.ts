import type { Disk } from '../../env/disk.ts';
import type { Env } from '../../env/env.ts';
import { removeAsync, syncDirectoryAsync, truncateAsync } from '../../env/off-thread.ts';
import { type LogFile, listLogs, logsFrom } from './file-names.ts';
import { CannotTruncateError } from './persistence-error.ts';
import { scanTxns } from './txn-log-scan.ts';

/**
 * Removes every transaction after `zxid` from the logs, for good: what a leader's TRUNC asks for. Files that only
 * hold later ones go away, newest first, so that a crash in between leaves no gap. With
 * `isComplete` a snapshot has all there is up to `zxid`, so no log has to reach back. Throws PersistenceError, and what
 * `checkHeld` throws when the directory is another server's by now.
 */
export async function truncateLog(
  env: Pick<Env, 'disk' | 'log'>,
  directory: string,
  zxid: number,
  options: { maxRecordBytes: number; isComplete: boolean; checkHeld: () => void },
): Promise<void> {
  const { disk } = env;
  const removeAll = async (logs: readonly LogFile[]): Promise<void> => {
    for (const log of [...logs].reverse()) {
      options.checkHeld();
      await removeAsync(disk, log.path);
    }
    await syncDirectoryAsync(disk, directory);
  };
  const logs = logsFrom(listLogs(disk, directory), zxid);
  const [first, ...later] = logs;
  if (first === undefined || first.zxid > zxid) {
    if (!options.isComplete) checkReachesBack(disk, directory, zxid);
    await removeAll(logs);
    return;
  }
  const end = await endOf(env, directory, first, zxid, options.maxRecordBytes);
  if (end === undefined) {
    await removeAll(logs);
    return;
  }
  await removeAll(later);
  options.checkHeld();
  const file = disk.open(first.path, 'write');
  try {
    await truncateAsync(file, end);
    await file.sync();
  } finally {
    file.close();
  }
}

/** Where the last transaction up to `zxid` ends in a log; undefined when there is none in it. */
async function endOf(
  env: Pick<Env, 'disk' | 'log'>,
  directory: string,
  log: LogFile,
  zxid: number,
  maxRecordBytes: number,
): Promise<number | undefined> {
  let end: number | undefined;
  for await (const txns of scanTxns(env, directory, log.zxid, maxRecordBytes)) {
    for (const txn of txns) {
      if (txn.zxid > zxid || txn.path !== log.path) return end;
      end = txn.endOffset;
    }
  }
  return end;
}

/** Whether some log has `zxid` or what is before it. Throws CannotTruncateError. */
export function checkReachesBack(disk: Disk, directory: string, zxid: number): void {
  const [first] = logsFrom(listLogs(disk, directory), zxid);
  if (first !== undefined && first.zxid <= zxid) return;
  throw new CannotTruncateError(
    `${directory} has no log that reaches back to 0x${zxid.toString(16)}: its end cannot be cut off. ` +
      'Empty the data directory of this server; it gets the data from its leader',
  );
}
