import type { Admin } from '../../clients/kafka/admin/admin.ts';
import { KafkaError } from '../../clients/kafka/common/kafka-error.ts';
import {
  groupMetadataTopic,
  shareGroupStateTopic,
  transactionStateTopic,
} from '../../wire/kafka/topic-name.ts';
import type { Finding } from './finding.ts';

const INTERNAL_TOPICS = [
  { topic: groupMetadataTopic, key: 'offsets.topic.replication.factor', users: 'groups' },
  { topic: transactionStateTopic, key: 'transaction.state.log.replication.factor', users: 'transactions' },
  {
    topic: shareGroupStateTopic,
    key: 'share.coordinator.state.topic.replication.factor',
    users: 'share groups',
  },
];

/**
 * Reports internal topics that do not exist yet and whose replication factor exceeds the number of brokers.
 */
export async function checkInternalTopics(admin: Admin, brokerIds: readonly number[]): Promise<Finding[]> {
  const resource = {
    type: 'BROKER',
    name: String(brokerIds[0]),
    keys: INTERNAL_TOPICS.map(({ key }) => key),
  } as const;
  const [described] = (await admin.describeConfigs([resource]).settled()).values();
  // A broker that does not return its config is reported by another check.
  if (described === undefined || described instanceof KafkaError) return [];
  const topics = await admin.listTopics({ includeInternal: true });
  return INTERNAL_TOPICS.flatMap(({ topic, key, users }): Finding[] => {
    const entry = described.entries.find(({ name }) => name === key);
    // By default, the share group state topic uses the replication factor of the offsets topic.
    if (entry === undefined || (entry.isDefault && topic === shareGroupStateTopic)) return [];
    if (topics.has(topic) || Number(entry.value) <= brokerIds.length) return [];
    return [
      {
        check: 'partitions',
        verdict: 'warning',
        message: `${users} cannot be used: ${topic} needs ${entry.value} replicas, more than there are brokers`,
        remedy: `start more brokers, or set ${key}=${brokerIds.length}`,
      },
    ];
  });
}
