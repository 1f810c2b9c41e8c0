import { groupBy } from '../../base/collections.ts';
import type { Admin } from '../../clients/kafka/admin/admin.ts';
import { KafkaError } from '../../clients/kafka/common/kafka-error.ts';
import { listWaitingDeletions } from '../../clients/kafka/maintenance/waiting-deletions.ts';
import { waitingDeletionRemedy } from '../../wire/kafka/waiting-deletions.ts';
import { type Finding, shortList } from './finding.ts';

/** Finds deleted topics whose names stay in use because a broker is offline. */
export async function checkDeletions(admin: Admin): Promise<Finding[]> {
  try {
    const waiting = await listWaitingDeletions(admin);
    return [...groupBy(waiting, ({ brokers }) => brokers.join(', '))].map(([ids, deletions]) => ({
      check: 'partitions',
      verdict: 'warning',
      message: `the deletion of ${shortList(deletions.map(({ topic }) => topic))} waits for offline brokers: ${ids}`,
      remedy: waitingDeletionRemedy(deletions[0]?.brokers ?? []),
    }));
  } catch (error) {
    if (!(error instanceof KafkaError)) throw error;
    return [{ check: 'partitions', verdict: 'unknown', message: error.message }];
  }
}
