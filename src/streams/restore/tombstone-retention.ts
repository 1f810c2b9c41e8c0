import type { Admin } from '../../clients/kafka/admin/admin.ts';
import { isKafkaError } from '../../clients/kafka/common/kafka-error.ts';

/** Without the DescribeConfigs permission, a topic is taken to be compacted with the brokers' default. */
const DEFAULT_RETENTION_MS = 86_400_000;

/** For how long compaction keeps a topic's tombstones: `delete.retention.ms`, or Infinity if it is not compacted. */
export async function tombstoneRetentionMs(admin: Admin, name: string): Promise<number> {
  try {
    const [found] = (await admin.describeConfigs([{ type: 'TOPIC', name }])).values();
    const setting = (key: string) => found?.entries.find((one) => one.name === key)?.value;
    if (setting('cleanup.policy')?.includes('compact') === false) return Infinity;
    return Number(setting('delete.retention.ms') ?? DEFAULT_RETENTION_MS);
  } catch (error) {
    if (isKafkaError(error, 'TOPIC_AUTHORIZATION_FAILED')) return DEFAULT_RETENTION_MS;
    throw error;
  }
}
