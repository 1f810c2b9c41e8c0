import type { CheckedValue } from '../../base/config-keys/config-def.ts';
import { ConfigError } from '../../base/config-keys/config-error.ts';
import type { BrokerValues } from './broker-defs/index.ts';
import { highestMagic, isProtocolAtLeast } from './broker-defs/protocol-version.ts';

/** `CompressionType.ZSTD`. */
const ZSTD = 4;

/** Throws when a rule that spans several keys is broken. */
function require(condition: boolean, key: string, message: string): void {
  if (!condition) throw new ConfigError(message, key);
}

/**
 * Checks the rules across keys that KafkaConfig.validateValues applies in ZooKeeper mode. Throws ConfigError.
 */
export function checkBrokerConfig(
  config: BrokerValues,
  logDirectories: readonly string[],
  topics: ReadonlyMap<string, CheckedValue>,
): void {
  checkMode(config);
  checkLogs(config, logDirectories, topics);
  checkReplication(config);
  checkConnections(config);
}

function checkMode(config: BrokerValues): void {
  require(config.processRoles.length === 0 &&
    !config.zookeeperMetadataMigrationEnable, 'process.roles', 'KRaft is not supported here: remove process.roles and zookeeper.metadata.migration.enable and set zookeeper.connect, or start a one-node configuration with kafka-server-start.sh');
  require(config.controllerListenerNames === null ||
    config.controllerListenerNames ===
      '', 'controller.listener.names', `controller.listener.names is only for KRaft: remove ${config.controllerListenerNames}`);
  require(config.nodeId === config.brokerId, 'node.id', 'node.id and broker.id differ: remove one of them');
  require(config.zookeeperConnect !==
    null, 'zookeeper.connect', 'Missing required configuration `zookeeper.connect` which has no default value.');
  require(config.zookeeperConnect !==
    '', 'zookeeper.connect', 'zookeeper.connect is empty: set it to host:port');
  if (!config.brokerIdGenerationEnable) {
    require(config.brokerId >= 0, 'broker.id', 'broker.id must be greater than or equal to 0');
    return;
  }
  require(config.brokerId >= -1 &&
    config.brokerId <=
      config.reservedBrokerMaxId, 'broker.id', 'IDs above reserved.broker.max.id are generated: choose one from 0 to that limit, raise the limit, or use -1 for a generated ID');
}

function checkLogs(
  config: BrokerValues,
  logDirectories: readonly string[],
  topics: ReadonlyMap<string, CheckedValue>,
): void {
  const topicNumber = (name: string): number => Number(topics.get(name)?.value);
  require(topicNumber('segment.ms') >= 1, 'log.roll.ms', 'log.roll.ms must be greater than or equal to 1');
  require(topicNumber('segment.jitter.ms') >=
    0, 'log.roll.jitter.ms', 'log.roll.jitter.ms must be greater than or equal to 0');
  require(topicNumber('retention.ms') !==
    0, 'log.retention.ms', 'log.retention.ms must not be 0, which would keep no records: set a positive time, or -1 for no limit');
  require(logDirectories.length > 0, 'log.dirs', 'the broker has nowhere to store partitions: set log.dirs');
  require(config.logCleanerThreads === 0 ||
    config.logCleanerDedupeBufferSize / config.logCleanerThreads >
      1024 *
        1024, 'log.cleaner.dedupe.buffer.size', 'each cleaner thread needs more than 1 MiB: raise log.cleaner.dedupe.buffer.size or lower log.cleaner.threads');
  const [minLag, maxLag] = [topicNumber('min.compaction.lag.ms'), topicNumber('max.compaction.lag.ms')];
  require(minLag <= maxLag, 'log.cleaner.min.compaction.lag.ms', compactionLagConflict(minLag, maxLag));
  const ibp = config.interBrokerProtocolVersion;
  const format = isProtocolAtLeast(ibp, '3.0-IV1') ? '3.0-IV1' : config.logMessageFormatVersion;
  require(highestMagic(ibp) >=
    highestMagic(
      format,
    ), 'log.message.format.version', `log.message.format.version ${format} can only be used when inter.broker.protocol.version is as new or newer`);
  require(config.offsetsTopicCompressionCodec !== ZSTD ||
    highestMagic(ibp) >=
      2, 'offsets.topic.compression.codec', 'offsets.topic.compression.codec zstd needs inter.broker.protocol.version 2.1 or higher');
}

export function compactionLagConflict(minLag: number, maxLag: number): string {
  return `conflict topic config setting min.compaction.lag.ms (${minLag}) > max.compaction.lag.ms (${maxLag})`;
}

function checkReplication(config: BrokerValues): void {
  require(config.replicaFetchWaitMaxMs <=
    config.replicaSocketTimeoutMs, 'replica.socket.timeout.ms', 'an idle follower would time out on each fetch: raise replica.socket.timeout.ms to replica.fetch.wait.max.ms or more');
  require(config.replicaFetchWaitMaxMs <=
    config.replicaLagTimeMaxMs, 'replica.fetch.wait.max.ms', 'an idle follower would drop out of the ISR: lower replica.fetch.wait.max.ms to replica.lag.time.max.ms or less');
}

function checkConnections(config: BrokerValues): void {
  require(config.queuedMaxRequestBytes <= 0 ||
    config.queuedMaxRequestBytes >=
      config.socketRequestMaxBytes, 'queued.max.request.bytes', 'queued.max.request.bytes must be larger or equal to socket.request.max.bytes');
  require(config.maxConnectionsPerIp > 0 ||
    config.maxConnectionsPerIpOverrides !==
      '', 'max.connections.per.ip', 'max.connections.per.ip of 0 refuses every client: raise it, or list the allowed addresses in max.connections.per.ip.overrides');
  const delay = config.connectionFailedAuthenticationDelayMs;
  const idle = config.connectionsMaxIdleMs;
  require(idle < 0 ||
    delay <
      idle, 'connection.failed.authentication.delay.ms', `a connection would close before its client learns of a failed login: lower connection.failed.authentication.delay.ms=${delay} below connections.max.idle.ms=${idle}`);
}
