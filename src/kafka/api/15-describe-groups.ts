import { ErrorCode } from '../../wire/kafka/errors.ts';
import {
  DescribeGroupsRequest,
  DescribeGroupsResponse,
} from '../../wire/kafka/messages/15-describe-groups.ts';
import { byAccess, type Requester } from '../authorizer/access.ts';
import type { DescribedGroup } from '../coordinator/group/state/results.ts';
import { authorizedOperations } from './common/authorized-operations.ts';
import type { GroupApi } from './common/group-request.ts';
import { type Handler, handler } from './common/handler.ts';

export function describeGroupsHandler({ coordinator }: Pick<GroupApi, 'coordinator'>): Handler {
  return handler({
    request: DescribeGroupsRequest,
    response: DescribeGroupsResponse,
    versions: [0, 5],
    handle(request, context) {
      const { allowed, denied } = byAccess(context, ['DESCRIBE', 'GROUP'], request.groups, (id) => id);
      const groups = [...denied.map(hidden), ...allowed.map((groupId) => coordinator.describe(groupId))];
      return { groups: groups.map((group) => draft(context, group, request.includeAuthorizedOperations)) };
    },
  });
}

function hidden(groupId: string): DescribedGroup {
  return {
    error: ErrorCode.GROUP_AUTHORIZATION_FAILED,
    groupId,
    state: '',
    protocolType: '',
    protocol: '',
    members: [],
  };
}

function draft(requester: Requester, group: DescribedGroup, includeOperations: boolean) {
  const withOperations = includeOperations && group.error === ErrorCode.NONE;
  return {
    errorCode: group.error,
    groupId: group.groupId,
    groupState: group.state,
    protocolType: group.protocolType,
    protocolData: group.protocol,
    members: group.members.map((member) => ({
      memberId: member.memberId,
      groupInstanceId: member.groupInstanceId,
      clientId: member.clientId,
      clientHost: member.clientHost,
      memberMetadata: member.metadata,
      memberAssignment: member.assignment,
    })),
    ...(withOperations
      ? { authorizedOperations: authorizedOperations(requester, 'GROUP', group.groupId) }
      : {}),
  };
}
