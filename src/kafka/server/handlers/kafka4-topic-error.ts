import { ErrorCode } from '../../../wire/kafka/errors.ts';
import { type ApiError, apiError } from '../../api/common/api-error.ts';
import type { NewTopic } from '../../api/topics/topic-admin.ts';
import { invalidAssignment, stoppedBrokers, unusableBrokers } from '../../api/topics/topic-plan.ts';
import type { BrokerConfig } from '../../config/broker-config.ts';
import { hasKafka4Rule, kafka4TopicProblem } from '../../config/kafka4-rules.ts';
import type { ClusterImage } from '../../metadata/cluster-image.ts';

/** The checks of `ReplicationControlManager` (4.3) that 3.9 lacks in ZooKeeper mode. */
export function kafka4TopicError(
  config: BrokerConfig,
  image: ClusterImage,
  topic: NewTopic,
): ApiError | null {
  // TOPIC_ALREADY_EXISTS takes precedence.
  if (image.topic(topic.name) !== undefined) return null;
  const configs = [...topic.configs].flatMap(([name, value]) =>
    value === null ? [] : [[name, value] as const],
  );
  const problem = kafka4TopicProblem(config, configs);
  if (problem !== undefined) return apiError(ErrorCode.INVALID_CONFIG, problem);
  if (topic.assignments.size === 0) return null;
  const stopped = hasKafka4Rule(config, 'assignsToStoppedBrokers') ? stoppedBrokers(image) : [];
  const [unknown] = unusableBrokers(topic.assignments.values(), image, stopped);
  return unknown === undefined
    ? null
    : invalidAssignment(`Unknown broker in replica assignment: ${unknown}.`);
}
