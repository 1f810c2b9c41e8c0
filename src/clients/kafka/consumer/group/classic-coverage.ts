import {
  DescribeGroupsRequest,
  DescribeGroupsResponse,
} from '../../../../wire/kafka/messages/15-describe-groups.ts';
import type { Cluster } from '../../cluster/cluster.ts';
import { throwIfError } from '../../common/kafka-error.ts';
import { decodeAssignment } from './consumer-protocol.ts';

const API = { request: DescribeGroupsRequest, response: DescribeGroupsResponse };

/**
 * Whether a stable group has a partition that is not assigned to a member that subscribes to its topic. A static member
 * returns without a rebalance, even if its subscription has changed, or if it is the leader and a topic has grown.
 */
export async function hasUnreadPartitions(
  cluster: Cluster,
  groupId: string,
  topicsOf: (metadata: Buffer) => readonly string[],
): Promise<boolean> {
  const coordinator = { coordinator: 'group', key: groupId } as const;
  const [group] = (await cluster.request(coordinator, API, { groups: [groupId] })).groups;
  if (group === undefined || group.groupState === 'Dead') return false;
  cluster.coordinatorMoved('group', groupId, group.errorCode);
  throwIfError(group.errorCode, `description of group ${groupId}`);
  if (group.groupState !== 'Stable') return false;
  const wanted = new Set<string>();
  const read = new Set<string>();
  for (const { memberMetadata, memberAssignment } of group.members) {
    const topics = new Set(topicsOf(memberMetadata));
    for (const topic of topics) wanted.add(topic);
    for (const { topic, partition } of decodeAssignment(memberAssignment).partitions)
      if (topics.has(topic)) read.add(`${topic}-${partition}`);
  }
  const { topics } = await cluster.askMetadata([...wanted], false, coordinator);
  return [...wanted].some((topic) =>
    topics.get(topic)?.partitions.some(({ partition }) => !read.has(`${topic}-${partition}`)),
  );
}
