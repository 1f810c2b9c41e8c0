import { groupMetadataTopic } from '../../../wire/kafka/topic-name.ts';
import type { CallOptions } from '../common/call-options.ts';
import { KafkaError } from '../common/kafka-error.ts';
import type { Admin } from './admin.ts';

/** A warning about offline offsets partitions. No broker lists their groups, and none returns an error. */
export async function unlistedGroupsWarning(admin: Admin, options: CallOptions): Promise<string | undefined> {
  // Kafka 2.7 creates a missing internal topic that is requested by name.
  const topics = await admin.listTopics({ ...options, includeInternal: true }).catch((error: unknown) => {
    // The groups that the brokers have listed are still worth showing.
    if (error instanceof KafkaError) return undefined;
    throw error;
  });
  // The topic may not exist yet, and listing groups needs no permission to describe it.
  const partitions = topics?.get(groupMetadataTopic)?.partitions ?? [];
  const offline = partitions.filter(({ leader }) => leader < 0).length;
  if (offline === 0) return undefined;
  return `${offline} of the ${partitions.length} partitions of ${groupMetadataTopic} have no leader: their groups are missing here`;
}
