/** Finds the broker settings that Apache Kafka 4.3 rejects, but 3.9 accepts or does not know. */
import {
  type CheckedValue,
  type ConfigDef,
  type ConfigDefs,
  checkValue,
  int,
  list,
  long,
  optionalBool,
  string,
} from '../../base/config-keys/config-def.ts';
import { ConfigError, invalidValue } from '../../base/config-keys/config-error.ts';
import { atLeast, between, oneOf, oneOfAnyCase, type Validator } from '../../base/config-keys/validators.ts';
import { hasReference } from '../../security/config-providers.ts';
import type { BrokerValues } from './broker-defs/index.ts';
import { groupConflicts } from './group-rules.ts';
import { hasKafka4Rule, KAFKA_VERSION_KEY, MIN_SEGMENT_BYTES, type RuleSelection } from './kafka4-rules.ts';

function listWithoutEmptyElements(mayBeEmpty: boolean): ConfigDef {
  const valid: Validator = {
    text: 'non-empty elements',
    check(key, { value, text }) {
      if (text === '' && !mayBeEmpty) throw invalidValue(key, text, 'The list must not be empty');
      if (Array.isArray(value) && value.includes(''))
        throw invalidValue(key, text, 'No element may be empty');
    },
  };
  return list(null, { valid });
}

const anyList = listWithoutEmptyElements(true);
const nonEmptyList = listWithoutEmptyElements(false);

/** The types and ranges of `KafkaConfig` (4.3). The defaults are not used. */
const STRICTER_DEFS: ConfigDefs = {
  'add.partitions.to.txn.retry.backoff.max.ms': int(null, { valid: atLeast(0) }),
  'add.partitions.to.txn.retry.backoff.ms': int(null, { valid: atLeast(1) }),
  'advertised.listeners': nonEmptyList,
  'config.providers': anyList,
  'controller.performance.always.log.threshold.ms': long(null, { valid: atLeast(0) }),
  'controller.performance.sample.period.ms': long(null, { valid: atLeast(100) }),
  'controller.quorum.append.linger.ms': int(null, { valid: atLeast(0) }),
  'controller.quorum.auto.join.enable': optionalBool(),
  'controller.quorum.election.backoff.max.ms': int(null, { valid: atLeast(0) }),
  'controller.quorum.election.timeout.ms': int(null, { valid: atLeast(0) }),
  'controller.quorum.fetch.max.bytes': int(null, { valid: atLeast(1) }),
  'controller.quorum.fetch.snapshot.max.bytes': int(null, { valid: atLeast(1) }),
  'controller.quorum.fetch.timeout.ms': int(null, { valid: atLeast(0) }),
  'controller.quorum.request.timeout.ms': int(null, { valid: atLeast(0) }),
  'controller.quorum.retry.backoff.ms': int(null, { valid: atLeast(0) }),
  'cordoned.log.dirs': anyList,
  'early.start.listeners': anyList,
  'follower.fetch.last.tiered.offset.enable': optionalBool(),
  'group.consumer.assignment.interval.ms': int(null, { valid: atLeast(0) }),
  'group.consumer.assignors': nonEmptyList,
  'group.consumer.max.assignment.interval.ms': int(null, { valid: atLeast(0) }),
  'group.consumer.min.assignment.interval.ms': int(null, { valid: atLeast(0) }),
  'group.consumer.regex.refresh.interval.ms': int(null, { valid: atLeast(10_000) }),
  'group.coordinator.background.threads': int(null, { valid: atLeast(1) }),
  'group.coordinator.cached.buffer.max.bytes': int(null, { valid: atLeast(524_288) }),
  'group.coordinator.rebalance.protocols': list(null, {
    valid: oneOf('consumer', 'classic', 'share', 'streams'),
  }),
  'group.share.assignment.interval.ms': int(null, { valid: atLeast(0) }),
  'group.share.assignors': nonEmptyList,
  'group.share.initialize.retry.interval.ms': int(null, { valid: atLeast(1) }),
  'group.share.max.assignment.interval.ms': int(null, { valid: atLeast(0) }),
  'group.share.min.assignment.interval.ms': int(null, { valid: atLeast(0) }),
  'group.streams.assignment.interval.ms': int(null, { valid: atLeast(0) }),
  'group.streams.heartbeat.interval.ms': int(null, { valid: atLeast(1) }),
  'group.streams.initial.rebalance.delay.ms': int(null, { valid: atLeast(0) }),
  'group.streams.max.assignment.interval.ms': int(null, { valid: atLeast(0) }),
  'group.streams.max.heartbeat.interval.ms': int(null, { valid: atLeast(1) }),
  'group.streams.max.session.timeout.ms': int(null, { valid: atLeast(1) }),
  'group.streams.max.size': int(null, { valid: atLeast(1) }),
  'group.streams.max.standby.replicas': int(null, { valid: atLeast(0) }),
  'group.streams.min.assignment.interval.ms': int(null, { valid: atLeast(0) }),
  'group.streams.min.heartbeat.interval.ms': int(null, { valid: atLeast(1) }),
  'group.streams.min.session.timeout.ms': int(null, { valid: atLeast(1) }),
  'group.streams.num.standby.replicas': int(null, { valid: atLeast(0) }),
  'group.streams.session.timeout.ms': int(null, { valid: atLeast(1) }),
  'kafka.metrics.reporters': anyList,
  listeners: nonEmptyList,
  'log.cleaner.threads': int(null, { valid: atLeast(1) }),
  'log.dir': nonEmptyList,
  'log.dirs': nonEmptyList,
  'log.segment.bytes': int(null, { valid: atLeast(MIN_SEGMENT_BYTES) }),
  'metadata.log.segment.bytes': int(null, { valid: atLeast(8_388_608) }),
  'metric.reporters': anyList,
  'num.replica.fetchers': int(null, { valid: atLeast(1) }),
  'remote.list.offsets.request.timeout.ms': long(null, { valid: atLeast(1) }),
  'remote.log.index.file.cache.ttl.ms': long(null, { valid: atLeast(-1) }),
  'remote.log.manager.copier.thread.pool.size': int(null, { valid: atLeast(1) }),
  'remote.log.manager.expiration.thread.pool.size': int(null, { valid: atLeast(1) }),
  'remote.log.manager.follower.thread.pool.size': int(null, { valid: atLeast(1) }),
  'sasl.enabled.mechanisms': anyList,
  'sasl.kerberos.principal.to.local.rules': anyList,
  'sasl.oauthbearer.assertion.algorithm': string(null, { valid: oneOfAnyCase('ES256', 'RS256') }),
  'sasl.oauthbearer.assertion.claim.exp.seconds': int(null, { valid: between(0, 86_400) }),
  'sasl.oauthbearer.assertion.claim.jti.include': optionalBool(),
  'sasl.oauthbearer.assertion.claim.nbf.seconds': int(null, { valid: between(0, 3600) }),
  'sasl.oauthbearer.expected.audience': anyList,
  'share.coordinator.append.linger.ms': int(null, { valid: atLeast(-1) }),
  'share.coordinator.cached.buffer.max.bytes': int(null, { valid: atLeast(524_288) }),
  'share.coordinator.cold.partition.snapshot.interval.ms': int(null, { valid: atLeast(1) }),
  'share.coordinator.state.topic.compression.codec': int(null),
  'share.coordinator.threads': int(null, { valid: atLeast(1) }),
  'share.fetch.purgatory.purge.interval.requests': int(null),
  'ssl.cipher.suites': anyList,
  'ssl.enabled.protocols': anyList,
  'transaction.two.phase.commit.enable': optionalBool(),
};

/** Kafka 4 ignores these keys. Here they would change what clients see. */
const REMOVED_KEYS = [
  'inter.broker.protocol.version',
  'log.message.format.version',
  'log.message.timestamp.difference.max.ms',
];

/** Returns an error for each key that Kafka 4 has removed. */
export function removedKeyErrors(settings: ReadonlyMap<string, string>): ConfigError[] {
  return REMOVED_KEYS.filter((key) => settings.has(key)).map(
    (key) => new ConfigError(`${key}: must not be set, because Kafka 4 has removed it`, key),
  );
}

/** Returns an error for each value that 4.3 rejects. */
export function kafka4ValueErrors(settings: Iterable<readonly [string, string]>): ConfigError[] {
  return [...settings].flatMap(([key, value]) => {
    const definition = Object.hasOwn(STRICTER_DEFS, key) ? STRICTER_DEFS[key] : undefined;
    try {
      if (definition !== undefined) checkValue(key, definition, String(value));
      return [];
    } catch (error) {
      if (!(error instanceof ConfigError)) throw error;
      return [error];
    }
  });
}

/**
 * Checks the static settings. Returns warnings under a KRaft configuration, and throws ConfigError under
 * `streamkeeper.kafka.version=4.3`.
 */
export function checkKafka4Settings(
  config: BrokerValues & RuleSelection & { readonly checked: ReadonlyMap<string, CheckedValue> },
  settings: ReadonlyMap<string, string>,
): string[] {
  if (!hasKafka4Rule(config, 'checksSettings')) return [];
  // References to config providers stay unresolved in keys that have no effect.
  const errors = kafka4ValueErrors([...settings].filter(([, value]) => !hasReference(value, settings)));
  if (config.groupShareMaxShareSessions < config.groupShareMaxSize)
    errors.push(new ConfigError('group.share.max.share.sessions must be at least group.share.max.size'));
  if (!hasKafka4Rule(config, 'rejectsSettings'))
    return errors.map(({ message }) => `Apache Kafka 4.3 would not start: ${message}`);
  errors.push(...groupConflicts(config, config.checked).map((message) => new ConfigError(message)));
  if (config.streamkeeperApiVersions !== '4.3')
    errors.push(new ConfigError('must be 4.3', 'streamkeeper.api.versions'));
  errors.push(...removedKeyErrors(settings));
  const [first] = errors;
  if (first === undefined) return [];
  throw new ConfigError(
    `${first.reason ?? first.message}. Correct it, or remove ${KAFKA_VERSION_KEY}`,
    first.key,
  );
}
