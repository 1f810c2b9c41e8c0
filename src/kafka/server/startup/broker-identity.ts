import { ConfigError } from '../../../base/config-keys/config-error.ts';
import type { Env } from '../../../env/env.ts';
import type { BrokerConfig } from '../../config/broker-config.ts';
import { LogError } from '../../log/common/log-error.ts';
import type { LogManager } from '../../log/log-manager.ts';
import { checkMetaProperties, readMetaProperties, writeMetaProperties } from '../../log/meta-properties.ts';
import { randomUuid } from '../../metadata/uuid.ts';
import type { ZkStores } from '../../zk/stores.ts';
import type { ZkConnection } from '../../zk/zk-connection.ts';

const SEQUENCE_PATH = '/brokers/seqid';

export interface BrokerIdentity {
  readonly clusterId: string;
  readonly brokerId: number;
}

/**
 * Finds out who this broker is: the cluster's id from ZooKeeper (made by the first broker), its own id from the
 * configuration, from the log directories or, as the last resort, a new one. Another broker's directories are refused
 * with MetaPropertiesError.
 */
export async function establishIdentity(
  env: Env,
  config: BrokerConfig,
  logs: LogManager,
  zk: ZkConnection,
  stores: ZkStores,
): Promise<BrokerIdentity> {
  const clusterId = await stores.cluster.createOrGetClusterId(randomUuid(env.random));
  let known = config.brokerId >= 0 ? config.brokerId : undefined;
  forEachLogDir(logs, 'read meta.properties', (logDir) => {
    known = checkMetaProperties(env.disk, [logDir], { clusterId, brokerId: known });
  });
  const brokerId = known ?? (await generateBrokerId(config, zk));
  return { clusterId, brokerId };
}

/**
 * From now on the directories say whose they are. To be called once nobody else has the id: new directories must not
 * keep one that was mistyped, for they would be refused when it is put right.
 */
export function claimDirectories(env: Env, logs: LogManager, identity: BrokerIdentity): void {
  forEachLogDir(logs, 'write meta.properties', (logDir) => {
    const meta = readMetaProperties(env.disk, logDir);
    // A file that is correct is not rewritten: a full disk must not prevent the start.
    if (meta?.clusterId === identity.clusterId && meta.brokerId === identity.brokerId) return;
    writeMetaProperties(env.disk, env.clock, logDir, identity);
  });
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

/** An id that no broker has had: above `reserved.broker.max.id`, from the version of a node that all write to. */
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
