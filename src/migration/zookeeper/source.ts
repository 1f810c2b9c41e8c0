import { withRetries } from '../../clients/zookeeper/core/retry.ts';
import type { ZooKeeperSecurity } from '../../clients/zookeeper/core/security.ts';
import { ZooKeeperClient } from '../../clients/zookeeper/core/zookeeper-client.ts';
import type { Env } from '../../env/env.ts';
import type { Timer } from '../../env/timers.ts';
import { isZooKeeperError } from '../../kafka/zk/port.ts';
import { OpCode } from '../../wire/zookeeper/op-codes.ts';
import { appendTransactions, type DataDirectory, loadTree } from './data-directory.ts';

interface DirectorySource extends DataDirectory {
  readonly kind: 'directory';
  /** The path at the end of the brokers' `zookeeper.connect`. */
  readonly chroot?: string | undefined;
}

export interface EnsembleSource {
  readonly kind: 'ensemble';
  /** With the chroot, if there is one. */
  readonly connectString: string;
  readonly security?: ZooKeeperSecurity | undefined;
}

/** The data directory of a stopped standalone server, or a running server or ensemble. */
export type ZooKeeperSource = DirectorySource | EnsembleSource;

export interface StoredZnode {
  readonly data: Buffer | null;
  readonly version: number;
  readonly childCount: number;
}

/** The znodes of a source. Paths are relative to the chroot. Concurrent calls are pipelined. */
export interface Znodes {
  get(path: string): Promise<StoredZnode | undefined>;
  /** Sorted; empty if the znode does not exist. */
  children(path: string): Promise<string[]>;
  /**
   * Durably replaces the data of an existing znode with the result of `change`, unless that is undefined.
   * `change` may be called again after a connection loss.
   */
  update(path: string, change: (data: Buffer | null) => Buffer | undefined): Promise<void>;
}

const CONNECT_TIMEOUT_MS = 10_000;

/** For the journal, which must not hold them. */
export function withoutCredentials({ connectString }: EnsembleSource): EnsembleSource {
  return { kind: 'ensemble', connectString };
}

export function sourceName(source: ZooKeeperSource): string {
  return `ZooKeeper ${source.kind === 'directory' ? source.dataDir : source.connectString}`;
}

export function chrootPrefix(chroot = ''): string {
  return chroot.replace(/\/+$/, '');
}

export async function withZnodes<T>(
  env: Env,
  source: ZooKeeperSource,
  use: (znodes: Znodes) => Promise<T>,
): Promise<T> {
  if (source.kind === 'directory') return use(await directoryZnodes(env, source));
  return withClient(env, source, (client) => use(ensembleZnodes(client)));
}

export async function withClient<T>(
  env: Env,
  { connectString, security = {} }: EnsembleSource,
  use: (client: ZooKeeperClient) => Promise<T>,
): Promise<T> {
  const options = { connectString, security, connectTimeoutMs: CONNECT_TIMEOUT_MS };
  const client = await ZooKeeperClient.connect(env, options);
  // The client would try to reconnect forever. Closing it rejects the calls that wait.
  let timeout: Timer | undefined;
  const stopListening = client.addSessionListener((event) => {
    timeout?.cancel();
    if (event === 'disconnected') timeout = env.timers.after(CONNECT_TIMEOUT_MS, () => void client.close());
  });
  try {
    // The connected server may lag behind the leader.
    await withRetries(client, () => client.sync());
    return await use(client);
  } finally {
    stopListening();
    timeout?.cancel();
    await client.close();
  }
}

async function directoryZnodes(env: Env, source: DirectorySource): Promise<Znodes> {
  const { tree } = await loadTree(env, source);
  const root = chrootPrefix(source.chroot);
  return {
    async get(path) {
      const node = tree.get(root + path);
      return node && { data: node.data, version: node.stat.version, childCount: node.childCount };
    },
    children: async (path) => (tree.get(path === '/' ? root : root + path)?.childNames() ?? []).toSorted(),
    update: (path, change) =>
      appendTransactions(env, source, (current) => {
        const node = current.get(root + path);
        const data = change(node?.data ?? null);
        if (node === undefined || data === undefined) return [];
        return [{ type: OpCode.setData, txn: { path: root + path, data, version: node.stat.version + 1 } }];
      }),
  };
}

export function ensembleZnodes(client: ZooKeeperClient): Znodes {
  async function unlessMissing<T>(read: () => Promise<T>): Promise<T | undefined> {
    try {
      return await withRetries(client, read);
    } catch (error) {
      if (isZooKeeperError(error, 'NONODE')) return undefined;
      throw error;
    }
  }
  return {
    async get(path) {
      const node = await unlessMissing(() => client.getData(path));
      return node && { data: node.data, version: node.stat.version, childCount: node.stat.numChildren };
    },
    children: async (path) => ((await unlessMissing(() => client.getChildren(path))) ?? []).sort(),
    update: (path, change) =>
      withRetries(client, async () => {
        await client.sync();
        const node = await client.getData(path);
        const data = change(node.data);
        if (data !== undefined) await client.setData(path, data, node.stat.version);
      }),
  };
}
