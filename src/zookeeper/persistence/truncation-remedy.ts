import { hex } from '../../base/hex.ts';
import type { Disk } from '../../env/disk.ts';
import { listLogs, listSnapshots } from './file-names.ts';
import { type DamagedLogError, PersistenceError } from './persistence-error.ts';
import { snapshotEnd } from './snapshot-end.ts';

interface DataFiles {
  readonly snapDirectory: string;
  readonly logDirectory: string;
  readonly maxBytes: number;
}

/** What a recovery had loaded when it met the damage. */
interface Loaded {
  readonly snapshotZxid: number | undefined;
  readonly lastZxid: number;
}

/** Adds the advice to truncate the damaged log, if the server would then have exactly its state at `lastZxid`. */
export async function withTruncationRemedy(
  disk: Disk,
  files: DataFiles,
  error: DamagedLogError,
  loaded: Loaded,
): Promise<PersistenceError> {
  const { message, path, offset } = error;
  if (!(await isSafeToTruncate(disk, files, path, loaded))) return error;
  return new PersistenceError(
    `${message}. If this server is standalone and has no newer backup, copy the log out of version-2, then truncate ${path} ` +
      `to ${offset} bytes. That loses every transaction after ${hex(loaded.lastZxid)}. It counts as a restore: stop all clients ` +
      'before you start the server, and with Kafka, mark the restore and start the brokers as in "Restore only ZooKeeper"',
    { cause: error },
  );
}

async function isSafeToTruncate(
  disk: Disk,
  { snapDirectory, logDirectory, maxBytes }: DataFiles,
  path: string,
  { snapshotZxid, lastZxid }: Loaded,
): Promise<boolean> {
  // A member that forgets transactions that it has acknowledged can elect a leader that lacks them.
  if (disk.stat(`${snapDirectory}/currentEpoch`) !== undefined) return false;
  // A later log would follow a gap.
  if (listLogs(disk, logDirectory).at(-1)?.path !== path) return false;
  const [newest] = listSnapshots(disk, snapDirectory);
  if (newest === undefined || newest.zxid !== snapshotZxid) return false;
  // A fuzzy snapshot has parts of the transactions up to its end, which only their replay completes.
  const end = await snapshotEnd(disk, newest, maxBytes);
  return end !== undefined && end <= lastZxid;
}
