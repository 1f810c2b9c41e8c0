import type { ConfigValues } from '../../base/config-keys/config-def.ts';
import { ConfigError } from '../../base/config-keys/config-error.ts';
import { parseConsumerConfig } from '../../clients/kafka/config/consumer-config.ts';
import type { SINK_KEYS } from '../core/common-keys.ts';
import { wholeMatch } from '../core/patterns.ts';
import { type Configured, clientProperties, type TaskHost } from './host.ts';

export function sinkGroupId({ name, settings }: Configured): string {
  return settings['consumer.override.group.id']?.trim() || `connect-${name}`;
}

export function subscriptionOf(config: ConfigValues<typeof SINK_KEYS>): readonly string[] | RegExp {
  const { topics, topicsRegex, errorsDeadletterqueueTopicName: deadLetters } = config;
  if ((topics.length === 0) === (topicsRegex === ''))
    throw new ConfigError('set exactly one of topics and topics.regex', 'topics');
  const pattern = topicsRegex === '' ? undefined : wholeMatch('topics.regex', topicsRegex);
  if (deadLetters !== '' && (pattern?.test(deadLetters) ?? topics.includes(deadLetters))) {
    const key = 'errors.deadletterqueue.topic.name';
    throw new ConfigError(`${key} names a topic that the connector reads: choose another one`, key);
  }
  return pattern ?? topics;
}

export function sinkConsumerConfig(
  host: TaskHost,
  context: Configured & { readonly taskId: number },
): ReturnType<typeof parseConsumerConfig> {
  return parseConsumerConfig({
    'client.id': `connector-consumer-${context.name}-${context.taskId}`,
    'auto.offset.reset': 'earliest',
    'isolation.level': 'read_committed',
    'fetch.max.bytes': String(8 << 20),
    'max.poll.records': '2000',
    // A new topic that matches is found only by a refresh of the metadata.
    ...(context.settings['topics.regex']?.trim() && { 'metadata.max.age.ms': '10000' }),
    ...clientProperties(host, 'consumer', context.settings),
    'group.id': sinkGroupId(context),
    'enable.auto.commit': 'false',
  });
}
