import { coordinatorPartition } from '../../../wire/kafka/coordinator-partition.ts';
import { ErrorCode } from '../../../wire/kafka/errors.ts';
import {
  DescribeGroupsRequest,
  DescribeGroupsResponse,
} from '../../../wire/kafka/messages/15-describe-groups.ts';
import { groupMetadataTopic } from '../../../wire/kafka/topic-name.ts';
import type { CallOptions } from '../common/call-options.ts';
import { KafkaError } from '../common/kafka-error.ts';
import type { Admin } from './admin.ts';
import { AdminCall } from './admin-call.ts';

const UNSERVED: readonly number[] = [
  ErrorCode.NOT_COORDINATOR,
  ErrorCode.COORDINATOR_NOT_AVAILABLE,
  ErrorCode.COORDINATOR_LOAD_IN_PROGRESS,
];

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

/**
 * Says why `listGroups` may omit groups, for a caller that acts on a group's absence. Unlike the warning, it also finds
 * a partition that an Apache broker failed to load, by describing one group id of each partition. ACLs can hide the cause.
 */
export async function reasonForUnlistedGroups(
  admin: Admin,
  options: CallOptions = {},
): Promise<string | undefined> {
  const topics = await admin.listTopics({ includeInternal: true, ...options });
  const partitions = topics.get(groupMetadataTopic)?.partitions ?? [];
  if (partitions.length === 0) return undefined;
  const offline = partitions.find(({ leader }) => leader < 0);
  if (offline !== undefined) return `${groupMetadataTopic}-${offline.partition} has no leader`;
  const leaders = new Map(
    partitions.map(({ partition, leader }) => [groupIdIn(partition, partitions.length), leader]),
  );
  const call = new AdminCall(admin.cluster, options);
  const errors = await call.toBrokers(
    leaders,
    (leader) => leader,
    async (target, open) => {
      const messages = { request: DescribeGroupsRequest, response: DescribeGroupsResponse };
      const { groups } = await call.request(target, messages, { groups: [...open.keys()] });
      return new Map(groups.map(({ groupId, errorCode }) => [groupId, errorCode]));
    },
  );
  const [groupId] = [...errors].find(([, errorCode]) => UNSERVED.includes(errorCode)) ?? [];
  if (groupId === undefined) return undefined;
  const partition = coordinatorPartition(groupId, partitions.length);
  return `broker ${leaders.get(groupId)} has not loaded ${groupMetadataTopic}-${partition}`;
}

/** An id that belongs to the partition. The group need not exist. */
function groupIdIn(partition: number, partitionCount: number): string {
  for (let number = 0; ; number++) {
    const groupId = `streamkeeper-probe-${number}`;
    if (coordinatorPartition(groupId, partitionCount) === partition) return groupId;
  }
}
