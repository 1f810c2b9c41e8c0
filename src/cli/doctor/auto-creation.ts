import type { Admin } from '../../clients/kafka/admin/admin.ts';
import { KafkaError } from '../../clients/kafka/common/kafka-error.ts';
import type { Finding } from './finding.ts';

const KEYS: readonly string[] = ['auto.create.topics.enable', 'default.replication.factor'];

/** Warns if topics cannot be created automatically on so few brokers. `source` is the broker to ask. */
export async function checkAutoCreation(admin: Admin, source: number, brokers: number): Promise<Finding[]> {
  const resource = { type: 'BROKER', name: String(source), keys: KEYS } as const;
  const [described] = (await admin.describeConfigs([resource]).settled()).values();
  // A broker that does not return its config is reported by another check.
  if (described === undefined || described instanceof KafkaError) return [];
  const [enabled, factor] = KEYS.map((key) => described.entries.find(({ name }) => name === key)?.value);
  if (enabled !== 'true' || Number(factor ?? 1) <= brokers) return [];
  const unusable = 'automatic topic creation';
  return [
    {
      check: 'partitions',
      verdict: 'warning',
      message: `${unusable} cannot be used: default.replication.factor is ${factor}, more than there are brokers`,
      remedy: `start more brokers, or set default.replication.factor=${brokers}`,
      unusable,
    },
  ];
}
