import { ConfigError } from '../../../base/config-keys/config-error.ts';
import type { Env } from '../../../env/env.ts';
import type { BrokerConfig } from '../../config/broker-config.ts';
import { LogError } from '../../log/common/log-error.ts';
import type { LogManager } from '../../log/log-manager.ts';
import { checkMetaProperties, readMetaProperties, writeMetaProperties } from '../../log/meta-properties.ts';
import { randomUuid } from '../../metadata/uuid.ts';
import type { ZkStores } from '../../zk/stores.ts';
import { ZkClosedError, type ZkConnection } from '../../zk/zk-connection.ts';
import { assignedBrokers } from './assignments.ts';

const SEQUENCE_PATH = '/brokers/seqid';

export interface BrokerIdentity {
  readonly clusterId: string;
  readonly brokerId: number;
}

/**
 * Reads the cluster id from ZooKeeper (the first broker creates it). Takes the broker id from the
 * configuration or the log directories, or else generates one. Throws MetaPropertiesError for another
 * broker's directories.
 */
export async function establishIdentity(
  env: Env,
  config: BrokerConfig,
  logs: LogManager,
  zk: ZkConnection,
  stores: ZkStores,
): Promise<BrokerIdentity> {
  const clusterId = await stores.cluster.createOrGetClusterId(randomUuid(env.random));
  zk.listen({ sessionRenewed: () => void reportLostMetadata(env, stores, clusterId) });
  let known = config.brokerId >= 0 ? config.brokerId : undefined;
  forEachLogDir(logs, 'read meta.properties', (logDir) => {
    known = checkMetaProperties(env.disk, [logDir], { clusterId, brokerId: known });
  });
  if (known !== undefined) return { clusterId, brokerId: known };
  const brokerId = await generateBrokerId(config, zk);
  // A replaced broker may still be registered, so this cannot be told from adding a broker.
  const others = await assignedBrokers(stores.topics);
  if (others.length > 0) {
    env.log.warn(
      `this broker has no broker.id and new log directories, so it joins as the new broker ${brokerId}. The existing partitions ` +
        `stay on broker ${others.join(', ')}. To replace a broker instead, start with its log directories, or with empty ones, ` +
        'its broker.id and broker.id.generation.enable=false. In a container, keep log.dirs on a volume',
    );
  }
  return { clusterId, brokerId };
}

/** A new session may be with a ZooKeeper that has lost its data. */
async function reportLostMetadata({ log }: Env, stores: ZkStores, clusterId: string): Promise<void> {
  try {
    const found = await stores.cluster.clusterId();
    if (found === clusterId) return;
    log.error(
      `the metadata of cluster ${clusterId} is gone from ZooKeeper: /cluster/id is ${found ?? 'missing'}. ` +
        'Stop all brokers and keep their log directories. Then start ZooKeeper with its original data, or restore a backup',
    );
  } catch (error) {
    if (!(error instanceof ZkClosedError)) log.warn('cannot check the cluster id in ZooKeeper', { error });
  }
}

/**
 * Writes `meta.properties`. Call only once the broker id is known to be free: a new directory that recorded a
 * mistyped id would be rejected after the correction. Returns the directories that had no such file.
 */
export function claimDirectories(env: Env, logs: LogManager, identity: BrokerIdentity): Set<string> {
  const newLogDirs = new Set<string>();
  forEachLogDir(logs, 'write meta.properties', (logDir) => {
    const meta = readMetaProperties(env.disk, logDir);
    if (meta === undefined) newLogDirs.add(logDir);
    // A file that is correct is not rewritten: a full disk must not prevent the start.
    if (meta?.clusterId === identity.clusterId && meta.brokerId === identity.brokerId) return;
    writeMetaProperties(env.disk, env.clock, logDir, identity);
  });
  return newLogDirs;
}

/** A disk error takes its log directory offline; it is thrown only when no other directory is left. */
function forEachLogDir(
  { failures, liveLogDirs }: LogManager,
  what: string,
  action: (logDir: string) => void,
): void {
  const isOnline = (logDir: string): boolean => !failures.isOffline(logDir);
  for (const logDir of liveLogDirs.filter(isOnline)) {
    try {
      failures.guard(logDir, what, () => action(logDir));
    } catch (error) {
      if (!(error instanceof LogError)) throw error;
      if (!liveLogDirs.some(isOnline)) throw error.cause ?? error;
    }
  }
}

/** Generates an unused id above `reserved.broker.max.id` from the version of a shared znode. */
async function generateBrokerId(config: BrokerConfig, zk: ZkConnection): Promise<number> {
  if (!config.brokerIdGenerationEnable) {
    throw new ConfigError(
      'broker.id is -1 and broker.id.generation.enable is false: set broker.id',
      'broker.id',
    );
  }
  const { version } = await zk.run((session) => session.setData(SEQUENCE_PATH, Buffer.alloc(0), -1));
  return config.reservedBrokerMaxId + version;
}
