import { ErrorCode } from '../../wire/kafka/errors.ts';
import {
  ConsumerGroupHeartbeatRequest,
  ConsumerGroupHeartbeatResponse,
} from '../../wire/kafka/messages/68-consumer-group-heartbeat.ts';
import { Refusal } from '../coordinator/group/epoch/requests.ts';
import { heartbeatResponse, senderOf } from './epoch-groups.ts';
import type { GroupApi } from './group-request.ts';
import { type Handler, handler } from './handler.ts';

/** ConsumerGroupHeartbeat (KIP-848). Where such groups are switched off: version 0, refused, as Apache 3.9 in ZooKeeper mode. */
export function consumerGroupHeartbeatHandler({ coordinator: { epochs } }: GroupApi): Handler {
  const isServed = epochs.serves('consumer');
  return handler({
    request: ConsumerGroupHeartbeatRequest,
    response: ConsumerGroupHeartbeatResponse,
    versions: [0, isServed ? 1 : 0],
    async handle(request, context) {
      if (!isServed) return heartbeatResponse(new Refusal(ErrorCode.UNSUPPORTED_VERSION));
      const { clientId, clientHost } = senderOf(context);
      const mayLackMemberId = context.apiVersion === 0;
      return heartbeatResponse(
        await epochs.consumerHeartbeat({ clientId, clientHost, mayLackMemberId, ...request }),
      );
    },
  });
}
