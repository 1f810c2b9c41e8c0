import type { Admin } from '../../clients/kafka/admin/admin.ts';
import type { GroupListing } from '../../clients/kafka/admin/group-description.ts';
import { offsetsBeyondEnd } from '../../clients/kafka/admin/group-positions.ts';
import { partitionKey } from '../../clients/kafka/admin/item-results.ts';
import { KafkaError } from '../../clients/kafka/common/kafka-error.ts';
import { type Finding, shortList } from './finding.ts';

/** Reports offsets beyond the end of a log, and KIP-848 groups, which need preparation before a migration to Apache Kafka 3.9. */
export async function checkGroups(admin: Admin): Promise<Finding[]> {
  const listings = [...(await admin.listGroups().settled()).values()];
  // An unresponsive broker is reported by another check.
  const groups = listings.flatMap((listing) => (listing instanceof KafkaError ? [] : listing));
  return [...(await checkOffsets(admin, groups)), ...groupFindings(groups)];
}

async function checkOffsets(admin: Admin, groups: readonly GroupListing[]): Promise<Finding[]> {
  // A partition's leader resets a share group that is beyond the end.
  const ids = groups.filter(({ type }) => type?.toLowerCase() !== 'share').map(({ groupId }) => groupId);
  if (ids.length === 0) return [];
  const { beyond, unread } = await offsetsBeyondEnd(admin, [...new Set(ids)].sort());
  const findings: Finding[] = [];
  if (beyond.length > 0) {
    const places = shortList(beyond.map((one) => `${one.groupId} in ${partitionKey(one)}`));
    findings.push({
      check: 'groups',
      verdict: 'warning',
      message: `groups can skip records, because their offset is beyond the end of the log: ${places}`,
      remedy:
        'stop the members, and move only these offsets with "streamkeeper group reset GROUP -t TOPIC:PARTITION --to WHERE": the group skips unread records before the new offsets, and reads all later ones',
    });
  }
  if (unread.length > 0) {
    const causes = shortList(unread.map(({ groupId, error }) => `${groupId} (${error.code})`));
    findings.push({ check: 'groups', verdict: 'unknown', message: `cannot read the offsets of ${causes}` });
  }
  return findings;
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
