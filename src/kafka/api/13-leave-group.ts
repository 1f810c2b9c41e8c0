import { ErrorCode } from '../../wire/kafka/errors.ts';
import { LeaveGroupRequest, LeaveGroupResponse } from '../../wire/kafka/messages/13-leave-group.ts';
import { may } from '../authorizer/access.ts';
import type { GroupApi } from './common/group-request.ts';
import { type Handler, handler } from './common/handler.ts';

/** LeaveGroup: removes one member, or from version 3 several. Static members can be named by instance id. */
export function leaveGroupHandler({ coordinator }: Pick<GroupApi, 'coordinator'>): Handler {
  return handler({
    request: LeaveGroupRequest,
    response: LeaveGroupResponse,
    versions: [0, 5],
    async handle(request, context) {
      if (!may(context, 'READ', 'GROUP', request.groupId))
        return { errorCode: ErrorCode.GROUP_AUTHORIZATION_FAILED };
      const batched = context.apiVersion >= 3;
      const leaving = batched
        ? request.members
        : [{ memberId: request.memberId, groupInstanceId: null, reason: null }];
      const { error, members } = await coordinator.leave(request.groupId, leaving);
      if (!batched) return { errorCode: error === ErrorCode.NONE ? (members[0]?.error ?? error) : error };
      return {
        errorCode: error,
        members: members.map((member) => ({
          memberId: member.memberId,
          groupInstanceId: member.groupInstanceId,
          errorCode: member.error,
        })),
      };
    },
  });
}
