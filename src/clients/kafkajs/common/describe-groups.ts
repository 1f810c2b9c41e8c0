import { getOrPut } from '../../../base/collections.ts';
import { ErrorCode } from '../../../wire/kafka/errors.ts';
import {
  DescribeGroupsRequest,
  DescribeGroupsResponse,
} from '../../../wire/kafka/messages/15-describe-groups.ts';
import type { ConsumerGroupState, GroupDescription } from '../types/groups.ts';
import type { CompatCluster } from './compat-cluster.ts';
import { throwIfCode } from './error-types.ts';

const VERSIONS = { min: 0, max: 4 };

/** Describes groups through their coordinators. Rejects with the first group error. */
export async function describeGroups(
  cluster: CompatCluster,
  groupIds: readonly string[],
): Promise<GroupDescription[]> {
  try {
    return await requestDescriptions(cluster, groupIds);
  } catch (error) {
    // A coordinator that has stopped or moved affects all its groups, not only the first that failed.
    for (const groupId of groupIds) cluster.coordinatorMoved(groupId, ErrorCode.NOT_COORDINATOR);
    throw error;
  }
}

async function requestDescriptions(
  cluster: CompatCluster,
  groupIds: readonly string[],
): Promise<GroupDescription[]> {
  const byCoordinator = new Map<number, string[]>();
  for (const groupId of groupIds) {
    getOrPut(byCoordinator, await cluster.coordinatorOf(groupId), () => []).push(groupId);
  }
  const responses = await Promise.all(
    [...byCoordinator].map(([nodeId, groups]) =>
      cluster.request(
        nodeId,
        { request: DescribeGroupsRequest, response: DescribeGroupsResponse },
        { groups },
        { versions: VERSIONS, channel: 'coordinator' },
      ),
    ),
  );
  return responses.flatMap(({ groups }) =>
    groups.map((group) => {
      throwIfCode(group.errorCode);
      return {
        errorCode: group.errorCode,
        groupId: group.groupId,
        state: group.groupState as ConsumerGroupState,
        protocolType: group.protocolType,
        protocol: group.protocolData,
        members: group.members.map((member) => ({
          memberId: member.memberId,
          clientId: member.clientId,
          clientHost: member.clientHost,
          memberMetadata: Buffer.from(member.memberMetadata),
          memberAssignment: Buffer.from(member.memberAssignment),
        })),
      };
    }),
  );
}
