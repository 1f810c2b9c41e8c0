import { errorMessage } from '../../base/error-message.ts';
import { Producer } from '../../clients/kafka/producer/producer.ts';
import { type ActionOutcome, LESSON_TOPIC } from '../../console/api/lessons.ts';
import type { LabCluster } from '../cluster/lab-cluster.ts';
import { withProcess } from './clients.ts';

export const LESSON_PRODUCER = { name: 'checkout', topic: LESSON_TOPIC, acks: 'all' } as const;

/** Adds a producer to the picture, and returns an action that sends a record for each key. The values count up. */
export function keyedSender(
  cluster: LabCluster,
  defaultKeys: readonly string[],
): (keys?: readonly string[]) => Promise<ActionOutcome> {
  const counts = { acknowledged: 0, pending: 0, failed: 0 };
  let failure: string | null = null;
  let sent = 0;
  cluster.showProducer({ describe: () => ({ ...LESSON_PRODUCER, ...counts, failure }) });
  return async (keys = defaultKeys) => {
    let remaining = keys.length;
    counts.pending += remaining;
    try {
      await withProcess(
        cluster,
        async ({ env, bootstrapServers }) => {
          // A new producer knows the current number of partitions.
          const producer = new Producer(env, { bootstrapServers, clientId: LESSON_PRODUCER.name });
          for (const key of keys) {
            // One batch for each record, because a segment ends only between batches.
            await producer.send({ topic: LESSON_TOPIC, key, value: `${++sent}` });
            remaining--;
            counts.pending--;
            counts.acknowledged++;
          }
        },
        LESSON_PRODUCER.name,
      );
    } catch (error) {
      counts.pending -= remaining;
      counts.failed += remaining;
      failure = errorMessage(error);
      throw error;
    }
    failure = null;
    return { action: 'send', count: keys.length };
  };
}
