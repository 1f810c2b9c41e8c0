import type { ShareConsumerOptions } from '../../clients/kafka/share/share-options.ts';
import { logLine } from '../common/log-line.ts';
import { consumerOptionsFor } from '../tool/client-settings.ts';

const LOGGER = 'org.apache.kafka.clients.consumer.ShareConsumerConfig';
/** Consumer settings that a share group has in its own configuration, with the prefix `share.`. */
const GROUP_KEYS = ['auto.offset.reset', 'isolation.level', 'session.timeout.ms', 'heartbeat.interval.ms'];
const UNUSED_KEYS = [
  'allow.auto.create.topics',
  'auto.commit.interval.ms',
  'enable.auto.commit',
  'exclude.internal.topics',
  'group.instance.id',
  'group.protocol',
  'group.remote.assignor',
  'max.partition.fetch.bytes',
  'partition.assignment.strategy',
];
const MODES = ['implicit', 'explicit'] as const;
const ACQUIRE_MODES = ['batch_optimized', 'record_limit'] as const;

/** Builds the options of a tool's share consumer. Throws JavaError and ConfigError. */
export async function shareConsumerOptionsFor(
  properties: ReadonlyMap<string, string>,
): Promise<ShareConsumerOptions> {
  // The parser always sets `autoOffsetReset`, which a share consumer refuses.
  const { groupId = '', autoOffsetReset: _, ...options } = await consumerOptionsFor(properties);
  for (const key of properties.keys()) {
    if (GROUP_KEYS.includes(key))
      logLine('WARN', `${key} is ignored: set share.${key} with kafka-configs.sh --alter --group`, LOGGER);
    else if (UNUSED_KEYS.includes(key))
      logLine('WARN', `${key} is ignored, because a share consumer does not use it: omit it`, LOGGER);
  }
  const mode = MODES.find((one) => one === properties.get('share.acknowledgement.mode'));
  const acquireMode = ACQUIRE_MODES.find((one) => one === properties.get('share.acquire.mode'));
  return {
    ...options,
    groupId,
    ...(mode === undefined ? {} : { acknowledgementMode: mode }),
    ...(acquireMode === undefined ? {} : { acquireMode }),
  };
}
