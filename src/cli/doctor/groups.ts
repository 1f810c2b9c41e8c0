import type { Admin } from '../../clients/kafka/admin/admin.ts';
import type { GroupListing } from '../../clients/kafka/admin/group-description.ts';
import { KafkaError } from '../../clients/kafka/common/kafka-error.ts';
import { type Finding, shortList } from './finding.ts';

/** Reports KIP-848 groups, which need preparation before a migration to Apache Kafka 3.9. */
export async function checkGroups(admin: Admin): Promise<Finding[]> {
  const listings = [...(await admin.listGroups().settled()).values()];
  // An unresponsive broker is reported by another check.
  return groupFindings(listings.flatMap((listing) => (listing instanceof KafkaError ? [] : listing)));
}

export function groupFindings(groups: readonly GroupListing[]): Finding[] {
  const ids = groups.filter(({ type }) => type?.toLowerCase() === 'consumer').map(({ groupId }) => groupId);
  if (ids.length === 0) return [];
  return [
    {
      check: 'groups',
      verdict: 'ok',
      message: `groups with group.protocol=consumer: ${shortList(ids.sort())}`,
      remedy:
        'before a move to Apache Kafka 3.9, restart all brokers with group.coordinator.rebalance.protocols=classic: ' +
        '3.9 never deletes the records of these groups, and 4.x may later fail to load __consumer_offsets',
    },
  ];
}
