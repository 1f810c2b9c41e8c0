import { ErrorCode } from '../../wire/kafka/errors.ts';
import {
  AlterPartitionRequest,
  AlterPartitionResponse,
} from '../../wire/kafka/messages/56-alter-partition.ts';
import { mayOnCluster } from '../authorizer/access.ts';
import type { Controller } from '../controller/controller.ts';
import { decodeAlterPartition, encodeAlterPartitionResult } from '../metadata/alter-partition.ts';
import { type Handler, handler } from './common/handler.ts';

/** AlterPartition: a leader asks the controller to change ISRs. */
export function alterPartitionHandler(parts: { controller: Pick<Controller, 'alterPartition'> }): Handler {
  return handler({
    request: AlterPartitionRequest,
    response: AlterPartitionResponse,
    versions: [0, 3],
    async handle(request, context) {
      if (!mayOnCluster(context, 'CLUSTER_ACTION'))
        return { throttleTimeMs: 0, errorCode: ErrorCode.CLUSTER_AUTHORIZATION_FAILED, topics: [] };
      const command = decodeAlterPartition(request, context.apiVersion);
      return encodeAlterPartitionResult(await parts.controller.alterPartition(command));
    },
  });
}
