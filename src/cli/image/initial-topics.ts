import { errorMessage } from '../../base/error-message.ts';
import { pause } from '../../base/pause.ts';
import { Admin } from '../../clients/kafka/admin/admin.ts';
import { isRetriable, KafkaError } from '../../clients/kafka/common/kafka-error.ts';
import type { Env } from '../../env/env.ts';
import type { BrokerPlan } from '../../image/broker.ts';

const RETRY_MS = 1000;

/**
 * Creates the topics of `KAFKA_CREATE_TOPICS` that do not exist. It retries, because the other brokers may still be
 * starting. A failure is logged, and the broker keeps running.
 */
export async function createInitialTopics(
  env: Env,
  {
    topics,
    topicsAddress,
    topicsTimeoutMs,
  }: Pick<BrokerPlan, 'topics' | 'topicsAddress' | 'topicsTimeoutMs'>,
): Promise<void> {
  const admin = new Admin(env, { bootstrapServers: topicsAddress });
  const deadlineMs = env.clock.monotonicMs() + topicsTimeoutMs;
  try {
    for (let left = topics, attempt = 0; left.length > 0; attempt++) {
      if (attempt > 0) await pause(env.timers, RETRY_MS);
      const results = await admin.createTopics(left).settled();
      left = left.filter(({ name }) => {
        const result = results.get(name);
        if (!(result instanceof KafkaError)) {
          env.log.info(`Created topic ${name}`);
          return false;
        }
        if (result.code === 'TOPIC_ALREADY_EXISTS') return false;
        const mayPass = isRetriable(result) || result.code === 'INVALID_REPLICATION_FACTOR';
        const retries = mayPass && env.clock.monotonicMs() < deadlineMs;
        const problem = `KAFKA_CREATE_TOPICS: topic ${name} was not created: ${errorMessage(result)}`;
        if (!retries) env.log.error(problem);
        else if (attempt === 0) env.log.warn(`${problem}. Retrying for up to ${topicsTimeoutMs / 1000} s`);
        return retries;
      });
    }
  } finally {
    await admin.close();
  }
}
