/** The results that depend on the Kafka version: where Apache Kafka 4.3 differs from 3.9 in ZooKeeper mode. */
import type { ConfigType } from '../../base/config-keys/config-def.ts';
import { ApiKey } from '../../wire/kafka/apis.ts';
import type { BrokerValues } from './broker-defs/index.ts';

export const KAFKA_VERSION_KEY = 'streamkeeper.kafka.version';

/**
 * `streamkeeper.kafka.version=4.3` turns on every rule. A KRaft configuration alone has those marked `kraft`. The
 * others would break programs that work with such a configuration. `streamkeeper.api.versions` turns on none.
 */
const RULES = {
  /** Small segments and the removed topic configs are rejected. */
  validatesTopicConfigs: 'kraft',
  /** DescribeConfigs has 4.3's types and share group keys, and omits the removed topic configs. */
  describesKafka4Configs: 'kraft',
  /** CreateTopics rejects unknown brokers, and returns a topic id even if it only validates. */
  validatesNewTopics: 'kraft',
  rejectsZeroQuotas: 'kraft',
  /** CreateAcls rejects a principal without a type as an invalid request. */
  validatesPrincipals: 'kraft',
  /** CreatePartitions reports a topic that is being deleted as unknown, not as invalid. */
  hidesDeletedTopics: 'kraft',
  /** DeleteTopics reports a missing topic to a client that may only describe it. */
  revealsMissingTopics: 'kraft',
  /** Broker settings that 4.3 rejects get a warning. */
  checksSettings: 'kraft',
  /** Broker settings that 4.3 rejects are errors. */
  rejectsSettings: 'version',
  /** A Metadata request that creates a topic reports it as unknown, whatever the outcome. */
  hidesAutoCreation: 'version',
  /** From OffsetCommit version 9, a member of a missing group gets GROUP_ID_NOT_FOUND, not ILLEGAL_GENERATION. */
  reportsMissingGroups: 'version',
  /** Fetch versions that predate zstd are served from topics with `compression.type=zstd`. */
  servesZstdToOldClients: 'version',
  /** New partitions can have followers on stopped brokers, as on KRaft's fenced brokers. */
  assignsToStoppedBrokers: 'version',
  /** Versions below {@link KAFKA_4_MIN_VERSIONS} are not served. */
  removesOldVersions: 'version',
} as const;

/** The part of a broker's configuration that selects the rules. */
export type RuleSelection = Pick<BrokerValues, 'streamkeeperKafkaVersion' | 'streamkeeperApiVersions'> & {
  readonly layers: { readonly defaults?: ReadonlyMap<string, string> };
};

export function hasKafka4Rule(config: RuleSelection, rule: keyof typeof RULES): boolean {
  if (config.streamkeeperKafkaVersion === '4.3') return true;
  const isKraft = config.layers.defaults?.get('streamkeeper.api.versions') === '4.3';
  return RULES[rule] === 'kraft' && isKraft && config.streamkeeperApiVersions === '4.3';
}

/** The defaults that `streamkeeper.kafka.version=4.3` and a KRaft configuration change. */
export const KAFKA_4_BROKER_DEFAULTS: ReadonlyMap<string, string> = new Map([
  ['log.message.timestamp.after.max.ms', '3600000'],
  ['num.recovery.threads.per.data.dir', '2'],
  ['streamkeeper.api.versions', '4.3'],
]);

/** The oldest versions of client APIs that Kafka 4 has kept, by API key (KIP-896). */
export const KAFKA_4_MIN_VERSIONS: ReadonlyMap<number, number> = new Map([
  [ApiKey.Produce, 3],
  [ApiKey.Fetch, 4],
  [ApiKey.ListOffsets, 1],
  [ApiKey.OffsetCommit, 2],
  [ApiKey.OffsetFetch, 1],
  [ApiKey.CreateTopics, 2],
  [ApiKey.DeleteTopics, 1],
  [ApiKey.OffsetForLeaderEpoch, 2],
  [ApiKey.WriteTxnMarkers, 1],
  [ApiKey.DescribeAcls, 1],
  [ApiKey.CreateAcls, 1],
  [ApiKey.DeleteAcls, 1],
  [ApiKey.DescribeConfigs, 1],
  [ApiKey.AlterReplicaLogDirs, 1],
  [ApiKey.DescribeLogDirs, 1],
  [ApiKey.CreateDelegationToken, 1],
  [ApiKey.RenewDelegationToken, 1],
  [ApiKey.ExpireDelegationToken, 1],
  [ApiKey.DescribeDelegationToken, 1],
]);

export const REMOVED_TOPIC_KEYS: readonly string[] = [
  'message.downconversion.enable',
  'message.format.version',
  'message.timestamp.difference.max.ms',
];

export const KAFKA_4_TYPES: ReadonlyMap<string, ConfigType> = new Map([
  ['advertised.listeners', 'LIST'],
  ['controller.listener.names', 'LIST'],
  ['early.start.listeners', 'LIST'],
  ['group.share.max.size', 'INT'],
  ['listeners', 'LIST'],
  ['log.dir', 'LIST'],
  ['log.dirs', 'LIST'],
]);

export const MIN_SEGMENT_BYTES = 1024 * 1024;

/** Why 4.3 rejects a topic config that 3.9 accepts, if this broker follows 4.3. */
export function kafka4TopicProblem(
  config: RuleSelection,
  changed: Iterable<readonly [string, string]>,
): string | undefined {
  if (!hasKafka4Rule(config, 'validatesTopicConfigs')) return undefined;
  for (const [name, value] of changed) {
    if (REMOVED_TOPIC_KEYS.includes(name)) return `Unknown topic config name: ${name}`;
    if (name === 'segment.bytes' && Number(value) < MIN_SEGMENT_BYTES)
      return `Invalid value ${value} for configuration ${name}: Value must be at least ${MIN_SEGMENT_BYTES}`;
  }
  return undefined;
}
