/** Formats and starts a one-node KRaft configuration, as a broker with an inner ZooKeeper. */
import { dirname, join } from 'node:path';
import type { Env } from '../../env/env.ts';
import type { KraftNode } from '../../kafka/config/kraft-config.ts';
import { INNER_ZOOKEEPER } from '../../kafka/log/common/directory-names.ts';
import { describeDiskError, isDiskError } from '../../kafka/log/common/log-error.ts';
import { MetaPropertiesError } from '../../kafka/log/meta-properties.ts';
import { randomUuid } from '../../kafka/metadata/uuid.ts';
import type { Broker, BrokerOptions } from '../../kafka/server/broker.ts';
import { visitZooKeeper } from '../../kafka/server/startup/zookeeper.ts';
import { ConfigStore } from '../../kafka/zk/config-store.ts';
import { createZkStores } from '../../kafka/zk/stores.ts';
import { sanitize } from '../../kafka/zk/znodes/entity-config.ts';
import { fenceDirectory, formatDirectory, inspectDirectories, type NodeDirectories } from './directories.ts';
import { type InnerZooKeeper, startInnerZooKeeper } from './inner-zookeeper.ts';

export interface InitialCredential {
  readonly user: string;
  readonly mechanism: string;
  /** As it is stored in the user's configuration. */
  readonly credential: string;
}

/** What a new cluster starts with. */
export interface InitialMetadata {
  /** Default: a random id. Directories of another cluster are refused. */
  readonly clusterId?: string | undefined;
  readonly credentials?: readonly InitialCredential[];
}

/** Formats the directories of `found` that are not formatted yet. `initial` applies only to a new cluster. */
export async function formatNode(
  env: Env,
  node: KraftNode,
  found: NodeDirectories,
  initial: InitialMetadata,
): Promise<void> {
  checkClusterId(found, found.clusterId, initial);
  let { clusterId } = found;
  if (clusterId === undefined) {
    const inner = await openMetadata(env, found);
    clusterId = await initialize(env, node, found, inner, initial).finally(() => inner.server.close());
  }
  for (const directory of found.unformatted) formatDirectory(env, node, directory, clusterId);
}

/** Starts the inner ZooKeeper and the broker. Formats the directories first if they are new. */
export async function startKraftNode(
  env: Env,
  node: KraftNode,
  options: BrokerOptions,
  initial: InitialMetadata = {},
): Promise<{ broker: Broker; close(): Promise<void> }> {
  const found = inspectDirectories(env, node);
  checkClusterId(found, found.clusterId, initial);
  // Imported late, because formatting does not need it.
  const { startBroker } = await import('../../kafka/server/broker.ts');
  const inner = await openMetadata(env, found);
  const { server, net } = inner;
  try {
    const clusterId = found.clusterId ?? (await initialize(env, node, found, inner, initial));
    if (found.clusterId === undefined)
      env.log.info('formatting the log directories for a new cluster', { clusterId });
    for (const directory of [...found.formatted, ...found.unformatted]) {
      try {
        // The broker writes meta.properties into a new log directory itself, after it has checked for lost logs.
        const isLogDir = node.config.logDirectories.includes(directory);
        if (isLogDir || found.formatted.includes(directory)) fenceDirectory(env.disk, directory);
        else formatDirectory(env, node, directory, clusterId);
      } catch (error) {
        if (!isDiskError(error)) throw error;
        env.log.warn(`cannot write to ${directory}: ${describeDiskError(error)}`);
      }
    }
    env.log.info(
      `serving a one-node KRaft configuration with an inner ZooKeeper, which has no port and stores the metadata in ` +
        `${found.zookeeperDir}; ${node.controllerListeners.join(',')} is not opened`,
    );
    void server.failure.then((error) =>
      options.onFatal?.(`the inner ZooKeeper has failed: ${String(error)}`),
    );
    const logDir = node.config.logDirectories.find(
      (path) => join(path, INNER_ZOOKEEPER) === found.zookeeperDir,
    );
    const ownZooKeeper = { otherLogDirs: [], passwordOf: server.passwordOf, net, logDir };
    const broker = await startBroker(env, node.config, { ...options, ownZooKeeper });
    return { broker, close: () => broker.close().finally(() => server.close()) };
  } catch (error) {
    await server.close();
    throw error;
  }
}

function openMetadata(env: Env, { zookeeperDir }: NodeDirectories): Promise<InnerZooKeeper> {
  fenceDirectory(env.disk, dirname(zookeeperDir));
  return startInnerZooKeeper(env, zookeeperDir);
}

function checkClusterId(
  found: NodeDirectories,
  stored: string | undefined,
  { clusterId }: InitialMetadata,
): void {
  if (stored === undefined || clusterId === undefined || stored === clusterId) return;
  throw new MetaPropertiesError(
    `${dirname(found.zookeeperDir)} belongs to cluster ${stored}, not ${clusterId}: specify that cluster id, or use another log.dirs`,
  );
}

/** Writes the initial metadata, and returns the cluster id. Can be repeated after an interruption. */
async function initialize(
  env: Env,
  { config }: KraftNode,
  found: NodeDirectories,
  { net }: InnerZooKeeper,
  initial: InitialMetadata,
): Promise<string> {
  const zk = await visitZooKeeper({ ...env, net }, config, new Map());
  try {
    const { cluster } = createZkStores(zk, env);
    const clusterId = await cluster.createOrGetClusterId(initial.clusterId ?? randomUuid(env.random));
    checkClusterId(found, clusterId, initial);
    const { credentials = [] } = initial;
    if (credentials.length > 0) await cluster.ensurePersistentPaths();
    const configs = new ConfigStore(zk, { needsController: false });
    for (const { user, mechanism, credential } of credentials) {
      const stored = await configs.get('users', sanitize(user));
      await configs.set('users', sanitize(user), stored.set(mechanism, credential));
    }
    return clusterId;
  } finally {
    await zk.close();
  }
}
