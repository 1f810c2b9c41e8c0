import type { Admin } from '../../clients/kafka/admin/admin.ts';
import { KafkaError } from '../../clients/kafka/common/kafka-error.ts';
import type { Finding } from './finding.ts';

const INTERNAL_TOPICS = [
  { topic: '__consumer_offsets', key: 'offsets.topic.replication.factor', users: 'groups' },
  { topic: '__transaction_state', key: 'transaction.state.log.replication.factor', users: 'transactions' },
  {
    topic: '__share_group_state',
    key: 'share.coordinator.state.topic.replication.factor',
    users: 'share groups',
  },
];

/** Topics of the brokers' own that are not there yet, and cannot be made with so few brokers. */
export async function checkInternalTopics(admin: Admin, brokerIds: readonly number[]): Promise<Finding[]> {
  const resource = {
    type: 'BROKER',
    name: String(brokerIds[0]),
    keys: INTERNAL_TOPICS.map(({ key }) => key),
  } as const;
  const [described] = (await admin.describeConfigs([resource]).settled()).values();
  // That a broker does not tell its configuration is a finding of its own.
  if (described === undefined || described instanceof KafkaError) return [];
  const topics = await admin.listTopics({ includeInternal: true });
  return INTERNAL_TOPICS.flatMap(({ topic, key, users }): Finding[] => {
    const entry = described.entries.find(({ name }) => name === key);
    // Unless it is set, the state of share groups has as many replicas as the offsets.
    if (entry === undefined || (entry.isDefault && topic === '__share_group_state')) return [];
    if (topics.has(topic) || Number(entry.value) <= brokerIds.length) return [];
    return [
      {
        check: 'partitions',
        verdict: 'warning',
        message: `${users} cannot be used: ${topic} is to have ${entry.value} replicas, more than there are brokers`,
        remedy: `start more brokers, or set ${key}=${brokerIds.length}`,
      },
    ];
  });
}
