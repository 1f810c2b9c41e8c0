import type { Admin } from '../../clients/kafka/admin/admin.ts';
import { isKafkaError, KafkaError } from '../../clients/kafka/common/kafka-error.ts';
import type { Timer, Timers } from '../../env/timers.ts';
import type { PreparedTopics } from '../assignment/internal-topics.ts';
import { RESET_EFFECT, StreamsError } from '../core/errors.ts';

const CHECK_INTERVAL_MS = 30_000;

/**
 * Reports an input or internal topic that is deleted or recreated while the instance runs. The consumer would
 * wait for it without end, and a producer could recreate a changelog without its records and settings.
 */
export function watchTopics(
  timers: Timers,
  admin: Admin,
  { topicIds }: PreparedTopics,
  fail: (error: unknown) => void,
): Timer {
  let suspects: readonly string[] = [];
  let isChecking = false;
  const check = async (): Promise<void> => {
    isChecking = true;
    const found = await admin.describeTopics([...topicIds.keys()]).settled();
    isChecking = false;
    const gone = [...topicIds.keys()].filter((name) => {
      const outcome = found.get(name);
      if (outcome instanceof KafkaError) return isKafkaError(outcome, 'UNKNOWN_TOPIC_OR_PARTITION');
      return outcome?.topicId !== topicIds.get(name);
    });
    // One result is not enough, because a broker that has just started has no metadata yet.
    const confirmed = gone.filter((name) => suspects.includes(name));
    suspects = gone;
    if (confirmed.length === 0) return;
    const message = `the topic ${confirmed.join(', ')} was deleted or recreated while the application was running: create a missing input and restart, or reset the application if it is an internal topic. ${RESET_EFFECT}`;
    throw new StreamsError('INVALID_TOPOLOGY', message);
  };
  return timers.every(CHECK_INTERVAL_MS, () => void (isChecking || check().catch(fail)), {
    inBackground: true,
  });
}
