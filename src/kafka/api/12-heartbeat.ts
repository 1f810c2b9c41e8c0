import { ErrorCode } from '../../wire/kafka/errors.ts';
import { HeartbeatRequest, HeartbeatResponse } from '../../wire/kafka/messages/12-heartbeat.ts';
import { may } from '../authorizer/access.ts';
import type { GroupApi } from './common/group-request.ts';
import { type Handler, handler } from './common/handler.ts';

export function heartbeatHandler({ coordinator }: Pick<GroupApi, 'coordinator'>): Handler {
  return handler({
    request: HeartbeatRequest,
    response: HeartbeatResponse,
    versions: [0, 4],
    async handle({ groupId, memberId, groupInstanceId, generationId }, context) {
      if (!may(context, 'READ', 'GROUP', groupId)) return { errorCode: ErrorCode.GROUP_AUTHORIZATION_FAILED };
      const generation = generationId;
      return { errorCode: await coordinator.heartbeat({ groupId, memberId, groupInstanceId, generation }) };
    },
  });
}
