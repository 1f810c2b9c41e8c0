import { isPromise } from '../../base/realm.ts';
import { ErrorCode } from '../../wire/kafka/errors.ts';
import { DeleteRecordsRequest, DeleteRecordsResponse } from '../../wire/kafka/messages/21-delete-records.ts';
import type { Draft } from '../../wire/kafka/schema/index.ts';
import { isInternalTopic } from '../../wire/kafka/topic-name.ts';
import { may } from '../authorizer/access.ts';
import type { PartitionDelete, PartitionDeleted } from '../replica/delayed-delete.ts';
import { isRefused } from '../replica/partition/partition.ts';
import type { ReplicaManager } from '../replica/replica-manager.ts';
import { type Handler, handler } from './common/handler.ts';

/** One partition of a request and its result. */
interface Entry extends PartitionDelete {
  result: PartitionDeleted | undefined;
}

/** DeleteRecords: advances the log start offset of partitions on all live replicas. */
export function deleteRecordsHandler({
  replicas,
}: {
  replicas: Pick<ReplicaManager, 'lookup' | 'deleteRecords'>;
}): Handler {
  return handler({
    request: DeleteRecordsRequest,
    response: DeleteRecordsResponse,
    versions: [0, 2],
    handle(request, context) {
      const entries: Entry[] = [];
      for (const { name, partitions } of request.topics) {
        const denied = may(context, 'DELETE', 'TOPIC', name)
          ? undefined
          : refused(ErrorCode.TOPIC_AUTHORIZATION_FAILED);
        const isInternal = isInternalTopic(name);
        for (const { partitionIndex, offset } of partitions) {
          const topicPartition = { topic: name, partition: partitionIndex };
          // An unknown partition takes precedence over the error for an internal topic.
          const isInvalid = isInternal && !isRefused(replicas.lookup(topicPartition));
          const result = denied ?? (isInvalid ? refused(ErrorCode.INVALID_TOPIC_EXCEPTION) : undefined);
          entries.push({ topicPartition, offset, result });
        }
      }
      const accepted = entries.filter(({ result }) => result === undefined);
      const finish = (results: readonly PartitionDeleted[]): Draft<typeof DeleteRecordsResponse> => {
        for (const [at, entry] of accepted.entries()) entry.result = results[at];
        let next = 0;
        return {
          throttleTimeMs: 0,
          topics: request.topics.map(({ name, partitions }) => ({
            name,
            partitions: partitions.map(({ partitionIndex }) => {
              const { error, lowWatermark } =
                entries[next++]?.result ?? refused(ErrorCode.UNKNOWN_SERVER_ERROR);
              return { partitionIndex, lowWatermark, errorCode: error };
            }),
          })),
        };
      };
      const results = replicas.deleteRecords(request.timeoutMs, accepted);
      return isPromise(results) ? results.then(finish) : finish(results);
    },
  });
}

function refused(error: ErrorCode): PartitionDeleted {
  return { error, lowWatermark: -1 };
}
