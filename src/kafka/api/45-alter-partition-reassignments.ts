import { ErrorCode, errorOf } from '../../wire/kafka/errors.ts';
import {
  AlterPartitionReassignmentsRequest,
  AlterPartitionReassignmentsResponse,
} from '../../wire/kafka/messages/45-alter-partition-reassignments.ts';
import { byTopic } from '../../wire/kafka/topic-partition.ts';
import { RetiredBrokers, readDeletionTag } from '../../wire/kafka/waiting-deletions.ts';
import { mayOnCluster } from '../authorizer/access.ts';
import type { Controller } from '../controller/controller.ts';
import type { ReassignmentRequest } from '../controller/reassignments.ts';
import { apiError, clusterAuthorizationError } from './common/api-error.ts';
import { type Handler, handler } from './common/handler.ts';

/** AlterPartitionReassignments: moves replicas to other brokers, or cancels moves (KIP-455). */
export function alterPartitionReassignmentsHandler(parts: {
  controller: Pick<Controller, 'alterReassignments' | 'retireBrokers'>;
}): Handler {
  return handler({
    request: AlterPartitionReassignmentsRequest,
    response: AlterPartitionReassignmentsResponse,
    versions: [0, 1],
    kafka4From: 1,
    async handle(request, context) {
      const { topics, allowReplicationFactorChange } = request;
      if (!mayOnCluster(context, 'ALTER')) {
        const error = clusterAuthorizationError('ALTER');
        const responses = topics.map(({ name, partitions }) => ({
          name,
          partitions: partitions.map(({ partitionIndex }) => ({ partitionIndex, ...error })),
        }));
        return { throttleTimeMs: 0, responses, ...error };
      }
      const retired = readDeletionTag(RetiredBrokers, request);
      const requests = new Map<string, ReassignmentRequest>();
      for (const { name, partitions } of topics) {
        for (const { partitionIndex, replicas } of partitions) {
          requests.set(`${name}-${partitionIndex}`, {
            topic: name,
            partition: partitionIndex,
            replicas,
            keepsReplicationFactor: !allowReplicationFactorChange,
          });
        }
      }
      const outcomes = await parts.controller.alterReassignments([...requests.values()]);
      if (outcomes === null || (retired && !(await parts.controller.retireBrokers(retired.brokers))))
        return { throttleTimeMs: 0, ...apiError(ErrorCode.NOT_CONTROLLER), responses: [] };
      return {
        throttleTimeMs: 0,
        errorCode: ErrorCode.NONE,
        errorMessage: context.apiVersion === 0 ? '' : null,
        allowReplicationFactorChange,
        responses: [...byTopic(outcomes)].map(([name, results]) => ({
          name,
          partitions: results.map(({ partition, errorCode, errorMessage }) => ({
            partitionIndex: partition,
            errorCode,
            errorMessage:
              errorCode === ErrorCode.NO_REASSIGNMENT_IN_PROGRESS && context.apiVersion === 0
                ? errorOf(errorCode).text
                : errorMessage,
          })),
        })),
      };
    },
  });
}
