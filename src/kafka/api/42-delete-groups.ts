import { ErrorCode } from '../../wire/kafka/errors.ts';
import { DeleteGroupsRequest, DeleteGroupsResponse } from '../../wire/kafka/messages/42-delete-groups.ts';
import { byAccess } from '../authorizer/access.ts';
import type { GroupApi } from './common/group-request.ts';
import { type Handler, handler } from './common/handler.ts';

export function deleteGroupsHandler({ coordinator }: Pick<GroupApi, 'coordinator'>): Handler {
  return handler({
    request: DeleteGroupsRequest,
    response: DeleteGroupsResponse,
    versions: [0, 2],
    async handle({ groupsNames }, context) {
      const { allowed, denied } = byAccess(context, ['DELETE', 'GROUP'], groupsNames, (id) => id);
      const errors = new Map(await coordinator.deleteGroups(allowed));
      for (const groupId of denied) errors.set(groupId, ErrorCode.GROUP_AUTHORIZATION_FAILED);
      return {
        throttleTimeMs: 0,
        results: [...errors].map(([groupId, errorCode]) => ({ groupId, errorCode })),
      };
    },
  });
}
