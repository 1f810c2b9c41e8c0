import { ErrorCode } from '../../wire/kafka/errors.ts';
import {
  ListPartitionReassignmentsRequest,
  ListPartitionReassignmentsResponse,
} from '../../wire/kafka/messages/46-list-partition-reassignments.ts';
import { byTopic, type TopicPartition } from '../../wire/kafka/topic-partition.ts';
import { deletionTag, readDeletionTag, WaitingDeletions } from '../../wire/kafka/waiting-deletions.ts';
import { mayOnCluster } from '../authorizer/access.ts';
import type { Controller } from '../controller/controller.ts';
import { apiError, clusterAuthorizationError } from './common/api-error.ts';
import { type Handler, handler } from './common/handler.ts';

const NO_MOVE = { replicas: [], addingReplicas: [], removingReplicas: [] };

/** ListPartitionReassignments: returns the reassignments in progress (KIP-455). */
export function listPartitionReassignmentsHandler(parts: {
  controller: Pick<Controller, 'listReassignments' | 'waitingDeletions'>;
}): Handler {
  return handler({
    request: ListPartitionReassignmentsRequest,
    response: ListPartitionReassignmentsResponse,
    versions: [0, 0],
    async handle(request, context) {
      const { topics } = request;
      if (!mayOnCluster(context, 'DESCRIBE')) {
        const named = (topics ?? []).map(({ name, partitionIndexes }) => ({
          name,
          partitions: partitionIndexes.map((partitionIndex) => ({ partitionIndex, ...NO_MOVE })),
        }));
        return { throttleTimeMs: 0, topics: named, ...clusterAuthorizationError('DESCRIBE') };
      }
      const requested: TopicPartition[] = [];
      for (const { name, partitionIndexes } of topics ?? [])
        for (const partition of partitionIndexes) requested.push({ topic: name, partition });
      const ongoing = await parts.controller.listReassignments(topics === null ? null : requested);
      if (ongoing === null) return { throttleTimeMs: 0, ...apiError(ErrorCode.NOT_CONTROLLER), topics: [] };
      return {
        throttleTimeMs: 0,
        errorCode: ErrorCode.NONE,
        errorMessage: '',
        topics: [...byTopic(ongoing)].map(([name, partitions]) => ({
          name,
          partitions: partitions.map(({ partition, assignment }) => ({
            partitionIndex: partition,
            ...assignment,
          })),
        })),
        ...(readDeletionTag(WaitingDeletions, request) &&
          deletionTag(WaitingDeletions, { deletions: parts.controller.waitingDeletions() })),
      };
    },
  });
}
