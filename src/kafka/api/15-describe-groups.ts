import { OPERATIONS_ON, OPERATIONS_ON_NEW_GROUPS } from '../../wire/kafka/acl.ts';
import { ErrorCode } from '../../wire/kafka/errors.ts';
import {
  DescribeGroupsRequest,
  DescribeGroupsResponse,
} from '../../wire/kafka/messages/15-describe-groups.ts';
import { byAccess } from '../authorizer/access.ts';
import type { DescribedGroup } from '../coordinator/group/state/results.ts';
import { authorizedOperations } from './common/authorized-operations.ts';
import type { GroupApi } from './common/group-request.ts';
import { type Handler, handler, type RequestContext } from './common/handler.ts';

/** First version that returns GROUP_ID_NOT_FOUND with the state `Dead` (KIP-1043). */
const NOT_FOUND_VERSION = 6;

export function describeGroupsHandler({ coordinator }: Pick<GroupApi, 'coordinator'>): Handler {
  return handler({
    request: DescribeGroupsRequest,
    response: DescribeGroupsResponse,
    versions: [0, NOT_FOUND_VERSION],
    kafka4From: NOT_FOUND_VERSION,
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

function draft(context: RequestContext, group: DescribedGroup, includeOperations: boolean) {
  const notFound = context.apiVersion >= NOT_FOUND_VERSION ? group.notFound : undefined;
  const errorCode = notFound === undefined ? group.error : ErrorCode.GROUP_ID_NOT_FOUND;
  const operations = context.apiVersion >= NOT_FOUND_VERSION ? OPERATIONS_ON_NEW_GROUPS : OPERATIONS_ON.GROUP;
  const withOperations = includeOperations && errorCode === ErrorCode.NONE;
  return {
    errorCode,
    errorMessage: notFound ?? null,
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
    authorizedOperations: withOperations
      ? authorizedOperations(context, 'GROUP', group.groupId, operations)
      : undefined,
  };
}
