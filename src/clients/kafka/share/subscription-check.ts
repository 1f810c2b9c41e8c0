import type { Timer } from '../../../env/timers.ts';
import { ErrorCode } from '../../../wire/kafka/errors.ts';
import type { Cluster } from '../cluster/cluster.ts';
import { KafkaError } from '../common/kafka-error.ts';
import type { ShareMember } from './share-member.ts';

/** Longer than a new group takes to get its coordinator and its first assignment. */
const CHECK_DELAY_MS = 10_000;

const REMEDIES: ReadonlyMap<number, string> = new Map([
  [ErrorCode.UNKNOWN_TOPIC_OR_PARTITION, 'there is no such topic: create it, or correct the name'],
  [
    ErrorCode.TOPIC_AUTHORIZATION_FAILED,
    'this user may not describe it: grant the user Read permission on it',
  ],
  [
    ErrorCode.INVALID_TOPIC_EXCEPTION,
    "the topic name is invalid: use up to 249 letters, digits, '.', '_' and '-'",
  ],
]);

/**
 * Warns once if a subscription yields no assignment. The protocol has no error for this, because the
 * topic may still appear.
 */
export function checkSubscriptionLater(
  cluster: Cluster,
  member: ShareMember,
  { groupId, topics }: { readonly groupId: string; readonly topics: readonly string[] },
): Timer {
  const { log, timers } = cluster.env;
  const check = async (): Promise<void> => {
    if (!member.isMember || member.assignment.size >= topics.length) return;
    try {
      const { topicErrors } = await cluster.refresh();
      for (const topic of topics) {
        const remedy = REMEDIES.get(topicErrors.get(topic) ?? ErrorCode.NONE);
        if (remedy !== undefined) cluster.waits.waitedForTopic(topic, remedy, CHECK_DELAY_MS);
      }
    } catch (error) {
      if (!(error instanceof KafkaError)) throw error;
      if (!cluster.isClosed)
        log.warn('a share consumer cannot fetch metadata', { groupId, error: error.message });
    }
  };
  return timers.after(CHECK_DELAY_MS, () => void check());
}
