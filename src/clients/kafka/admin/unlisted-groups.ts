import { groupMetadataTopic } from '../../../wire/kafka/topic-name.ts';
import type { CallOptions } from '../common/call-options.ts';
import { KafkaError } from '../common/kafka-error.ts';
import type { Admin } from './admin.ts';

/** A warning about offline offsets partitions. No broker lists their groups, and none returns an error. */
export async function unlistedGroupsWarning(admin: Admin, options: CallOptions): Promise<string | undefined> {
  const found = (await admin.describeTopics([groupMetadataTopic], options).settled()).get(groupMetadataTopic);
  // The topic may not exist yet, and listing groups needs no permission to describe it.
  if (found === undefined || found instanceof KafkaError) return undefined;
  const { partitions } = found;
  const offline = partitions.filter(({ leader }) => leader < 0).length;
  if (offline === 0) return undefined;
  return `${offline} of the ${partitions.length} partitions of ${groupMetadataTopic} have no leader: their groups are missing here`;
}
