import { ErrorCode } from '../../wire/kafka/errors.ts';
import {
  ControlledShutdownRequest,
  ControlledShutdownResponse,
} from '../../wire/kafka/messages/07-controlled-shutdown.ts';
import { mayOnCluster } from '../authorizer/access.ts';
import type { Controller } from '../controller/controller.ts';
import { type Handler, handler } from './common/handler.ts';

/** ControlledShutdown: a broker that is about to stop asks the controller to move its leaderships away. */
export function controlledShutdownHandler(parts: {
  controller: Pick<Controller, 'controlledShutdown'>;
}): Handler {
  return handler({
    request: ControlledShutdownRequest,
    response: ControlledShutdownResponse,
    versions: [0, 3],
    async handle({ brokerId, brokerEpoch }, context) {
      if (!mayOnCluster(context, 'CLUSTER_ACTION'))
        return { errorCode: ErrorCode.CLUSTER_AUTHORIZATION_FAILED, remainingPartitions: [] };
      const { errorCode, remaining } = await parts.controller.controlledShutdown(brokerId, brokerEpoch);
      return {
        errorCode,
        remainingPartitions: remaining.map(({ topic, partition }) => ({
          topicName: topic,
          partitionIndex: partition,
        })),
      };
    },
  });
}
