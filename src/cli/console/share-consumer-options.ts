import { type ShareConsumerOptions, START_SETTING } from '../../clients/kafka/share/share-options.ts';
import { logLine } from '../common/log-line.ts';
import { consumerOptionsFor } from '../tool/client-settings.ts';

const LOGGER = 'org.apache.kafka.clients.consumer.ShareConsumerConfig';
const MODES = ['implicit', 'explicit'] as const;
const ACQUIRE_MODES = ['batch_optimized', 'record_limit'] as const;

/** Builds the options of a tool's share consumer. Throws JavaError and ConfigError. */
export async function shareConsumerOptionsFor(
  properties: ReadonlyMap<string, string>,
): Promise<ShareConsumerOptions> {
  // The parser always sets `autoOffsetReset`, which a share consumer refuses.
  const { groupId = '', autoOffsetReset: _, ...options } = await consumerOptionsFor(properties);
  if (properties.has('auto.offset.reset')) {
    const remedy = `The group configuration ${START_SETTING} says where a share group starts`;
    logLine('WARN', `auto.offset.reset is ignored: omit it. ${remedy}`, LOGGER);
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
