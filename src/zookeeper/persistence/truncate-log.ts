import type { Disk } from '../../env/disk.ts';
import type { Env } from '../../env/env.ts';
import { removeAsync, syncDirectoryAsync, truncateAsync } from '../../env/off-thread.ts';
import { type LogFile, listLogs, logsFrom } from './file-names.ts';
import { CannotTruncateError } from './persistence-error.ts';
import { scanTxns } from './txn-log-scan.ts';

/**
 * Durably removes every transaction after `zxid` from the logs, for a leader's TRUNC. Later files are deleted
 * newest first, so that a crash leaves no gap. `isComplete` means that a snapshot covers everything up to
 * `zxid`, so the logs need not go back that far. Throws PersistenceError, or the error of `checkHeld`.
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

/** The end offset of the last transaction at or before `zxid` in a log; undefined if there is none. */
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

/** Throws CannotTruncateError unless some log starts at or before `zxid`. */
export function checkReachesBack(disk: Disk, directory: string, zxid: number): void {
  const [first] = logsFrom(listLogs(disk, directory), zxid);
  if (first !== undefined && first.zxid <= zxid) return;
  throw new CannotTruncateError(
    `${directory} has no log that reaches back to 0x${zxid.toString(16)}, so it cannot be truncated`,
  );
}
