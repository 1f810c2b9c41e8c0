import { ErrorCode } from '../../wire/kafka/errors.ts';
import {
  ConsumerGroupHeartbeatRequest,
  ConsumerGroupHeartbeatResponse,
} from '../../wire/kafka/messages/68-consumer-group-heartbeat.ts';
import { may, type Requester } from '../authorizer/access.ts';
import { Refusal, type TopicVisibility } from '../coordinator/group/modern/requests.ts';
import type { GroupApi } from './common/group-request.ts';
import { type Handler, handler } from './common/handler.ts';
import { heartbeatDenial, heartbeatResponse, senderOf } from './common/modern-groups.ts';

/**
 * ConsumerGroupHeartbeat (KIP-848). If the consumer protocol is disabled, version 0 is advertised and
 * rejected, as in Apache 3.9 in ZooKeeper mode.
 */
export function consumerGroupHeartbeatHandler({ coordinator: { epochs } }: GroupApi): Handler {
  const isServed = epochs.serves('consumer');
  return handler({
    request: ConsumerGroupHeartbeatRequest,
    response: ConsumerGroupHeartbeatResponse,
    versions: [0, isServed ? 1 : 0],
    async handle(request, context) {
      if (!isServed) return heartbeatResponse(new Refusal(ErrorCode.UNSUPPORTED_VERSION));
      const denied = heartbeatDenial(context, request);
      if (denied !== undefined) return heartbeatResponse(denied);
      const { clientId, clientHost } = senderOf(context);
      const mayLackMemberId = context.apiVersion === 0;
      return heartbeatResponse(
        await epochs.consumerHeartbeat({
          clientId,
          clientHost,
          mayLackMemberId,
          sight: sightOf(context),
          ...request,
        }),
      );
    },
  });
}

function sightOf(requester: Requester): TopicVisibility | undefined {
  if (requester.authorizer === undefined) return undefined;
  const { revision } = requester.authorizer;
  return { revision, shows: (topic) => may(requester, 'DESCRIBE', 'TOPIC', topic, 'allowed') };
}
