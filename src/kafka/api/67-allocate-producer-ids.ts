import { ErrorCode } from '../../wire/kafka/errors.ts';
import {
  AllocateProducerIdsRequest,
  AllocateProducerIdsResponse,
} from '../../wire/kafka/messages/67-allocate-producer-ids.ts';
import { mayOnCluster } from '../authorizer/access.ts';
import type { Controller } from '../controller/controller.ts';
import { type Handler, handler } from './common/handler.ts';

/** AllocateProducerIds: the controller gives a broker a block of producer ids (KIP-730). */
export function allocateProducerIdsHandler(parts: {
  controller: Pick<Controller, 'allocateProducerIds'>;
}): Handler {
  return handler({
    request: AllocateProducerIdsRequest,
    response: AllocateProducerIdsResponse,
    versions: [0, 0],
    async handle({ brokerId, brokerEpoch }, context) {
      if (!mayOnCluster(context, 'CLUSTER_ACTION'))
        return {
          throttleTimeMs: 0,
          errorCode: ErrorCode.CLUSTER_AUTHORIZATION_FAILED,
          producerIdStart: 0n,
          producerIdLen: 0,
        };
      const { errorCode, first, count } = await parts.controller.allocateProducerIds(brokerId, brokerEpoch);
      return { throttleTimeMs: 0, errorCode, producerIdStart: first, producerIdLen: count };
    },
  });
}
