/** Reads and changes the data directory of a stopped, standalone ZooKeeper server. */
import type { Env } from '../../env/env.ts';
import type { SubTxn } from '../../wire/zookeeper/txn-entry.ts';
import { listLogs, replacedName } from '../../zookeeper/persistence/file-names.ts';
import { PersistenceError } from '../../zookeeper/persistence/persistence-error.ts';
import { recover } from '../../zookeeper/persistence/recovery.ts';
import type { SessionTimeouts } from '../../zookeeper/persistence/snapshot-writer.ts';
import { STORE_DEFAULTS, Store } from '../../zookeeper/persistence/store.ts';
import { DataTree } from '../../zookeeper/tree/data-tree.ts';

export interface DataDirectory {
  /** The parent of `version-2`. */
  readonly dataDir: string;
  readonly dataLogDir?: string | undefined;
}

/** The server may have run with a raised `jute.maxbuffer`. */
const MAX_STORED_BYTES = 256 * 1024 * 1024;

/** Whether {@link loadTree} failed because the directory is incomplete or damaged. */
export function isUnreadableDirectory(error: unknown): boolean {
  return error instanceof PersistenceError;
}

function refuseGap(path: string, count: number): never {
  throw new PersistenceError(
    `${count} intact transaction(s) follow an unreadable part of ${path}. Unless the power failed during a write, ` +
      'the log is damaged, and acknowledged writes are missing',
  );
}

/**
 * Changes no file. Throws PersistenceError unless the directory has all the data of its cluster. The appends of a
 * running server can look like a gap in its log.
 */
export async function loadTree(
  env: Env,
  { dataDir, dataLogDir }: DataDirectory,
  { mayBeRunning = false } = {},
): Promise<{ tree: DataTree; sessions: SessionTimeouts }> {
  const snapDirectory = `${dataDir}/version-2`;
  const logDirectory = `${dataLogDir ?? dataDir}/version-2`;
  for (const directory of [snapDirectory, logDirectory]) {
    if (env.disk.stat(directory)?.kind === 'directory') continue;
    throw new PersistenceError(`${directory} is not a directory. Give the dataDir of the ZooKeeper server`);
  }
  const names = env.disk.list(snapDirectory);
  // One member can lag behind the others, and a transaction that only it has can be truncated.
  if (names.includes('currentEpoch')) {
    throw new PersistenceError(`${dataDir} belongs to one member of an ensemble, and may be out of date`);
  }
  if (names.some((name) => replacedName(name) !== undefined)) {
    throw new PersistenceError(`the server of ${dataDir} stopped while it was restoring a snapshot`);
  }
  // A snapshot alone would load without an error, as an earlier state of the cluster.
  if (listLogs(env.disk, logDirectory).length === 0) {
    throw new PersistenceError(`${logDirectory} has no transaction log: the server may have a dataLogDir`);
  }
  const tree = new DataTree({ digest: false });
  const options = { snapDirectory, logDirectory, trustEmptySnapshot: false, maxBytes: MAX_STORED_BYTES };
  const onDropped = mayBeRunning ? undefined : refuseGap;
  const { sessions } = await recover(env, { readOnly: true, onDropped, ...options }, tree);
  return { tree, sessions };
}

/**
 * Locks the directory, which is created if it is missing, and durably logs the transactions that `prepare`
 * returns for its current tree. They go into a new log file, as after a restart of the server.
 */
export async function appendTransactions(
  env: Env,
  { dataDir, dataLogDir }: DataDirectory,
  prepare: (tree: DataTree) => readonly SubTxn[],
): Promise<void> {
  const sizes = { preAllocSizeBytes: 0, maxStoredBytes: MAX_STORED_BYTES };
  const store = Store.open(env, { ...STORE_DEFAULTS, ...sizes, dataDir, dataLogDir });
  try {
    const tree = new DataTree();
    await store.recover(tree);
    const time = env.clock.nowMs();
    for (const body of prepare(tree)) {
      const header = { clientId: 0n, cxid: 0, zxid: store.log.lastZxid + 1, time, type: body.type };
      store.log.append({ header, body });
    }
    await store.log.sync();
  } finally {
    await store.close();
  }
}
