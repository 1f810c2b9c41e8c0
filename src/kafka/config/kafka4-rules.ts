/** Where Apache Kafka 4.3 validates and describes configs differently from 3.9. */
import type { ConfigType } from '../../base/config-keys/config-def.ts';
import type { BrokerConfig } from './broker-config.ts';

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

const MIN_SEGMENT_BYTES = 1024 * 1024;

/**
 * Whether admin requests follow 4.3's rules. Only a KRaft configuration, whose default is 4.3, has them:
 * `withKraft()` of the test kit also advertises 4.3's versions, and must keep accepting what 3.9 accepts.
 */
export function hasKafka4Rules({ layers, streamkeeperApiVersions }: BrokerConfig): boolean {
  return streamkeeperApiVersions === '4.3' && layers.defaults?.get('streamkeeper.api.versions') === '4.3';
}

/** Why 4.3 rejects a topic config that 3.9 accepts, if this broker follows 4.3. */
export function kafka4TopicProblem(
  config: BrokerConfig,
  changed: Iterable<readonly [string, string]>,
): string | undefined {
  if (!hasKafka4Rules(config)) return undefined;
  for (const [name, value] of changed) {
    if (REMOVED_TOPIC_KEYS.includes(name)) return `Unknown topic config name: ${name}`;
    if (name === 'segment.bytes' && Number(value) < MIN_SEGMENT_BYTES)
      return `Invalid value ${value} for configuration ${name}: Value must be at least ${MIN_SEGMENT_BYTES}`;
  }
  return undefined;
}
