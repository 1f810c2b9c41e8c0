import {
  ShareGroupHeartbeatRequest,
  ShareGroupHeartbeatResponse,
} from '../../wire/kafka/messages/76-share-group-heartbeat.ts';
import type { GroupApi } from './common/group-request.ts';
import { type Handler, handler } from './common/handler.ts';
import { heartbeatDenial, heartbeatResponse, senderOf } from './common/modern-groups.ts';

/** ShareGroupHeartbeat (KIP-932). Version 0, unstable in 3.9, is not supported. */
export function shareGroupHeartbeatHandler({ coordinator: { epochs } }: GroupApi): Handler {
  return handler({
    request: ShareGroupHeartbeatRequest,
    response: ShareGroupHeartbeatResponse,
    versions: [1, 1],
    async handle(request, context) {
      const denied = heartbeatDenial(context, request);
      if (denied !== undefined) return heartbeatResponse(denied);
      const { clientId, clientHost } = senderOf(context);
      return heartbeatResponse(await epochs.shareHeartbeat({ clientId, clientHost, ...request }));
    },
  });
}
