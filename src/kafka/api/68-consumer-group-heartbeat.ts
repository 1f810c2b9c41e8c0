import { ErrorCode } from '../../wire/kafka/errors.ts';
import {
  ConsumerGroupHeartbeatRequest,
  ConsumerGroupHeartbeatResponse,
} from '../../wire/kafka/messages/68-consumer-group-heartbeat.ts';
import { type Asker, may } from '../authorizer/access.ts';
import { Refusal, type Sight } from '../coordinator/group/modern/requests.ts';
import { heartbeatDenial, heartbeatResponse, senderOf } from './common/epoch-groups.ts';
import type { GroupApi } from './common/group-request.ts';
import { type Handler, handler } from './common/handler.ts';

/** ConsumerGroupHeartbeat (KIP-848). Where such groups are switched off: version 0, refused, as Apache 3.9 in ZooKeeper mode. */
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

function sightOf(asker: Asker): Sight | undefined {
  if (asker.authorizer === undefined) return undefined;
  const { revision } = asker.authorizer;
  return { revision, shows: (topic) => may(asker, 'DESCRIBE', 'TOPIC', topic, 'allowed') };
}
