import { ErrorCode } from '../../wire/kafka/errors.ts';
import {
  DescribeProducersRequest,
  DescribeProducersResponse,
} from '../../wire/kafka/messages/61-describe-producers.ts';
import { topicNameError } from '../../wire/kafka/topic-name.ts';
import { may, type Requester } from '../authorizer/access.ts';
import type { ActiveProducer } from '../log/common/log-types.ts';
import type { MetadataCache } from '../metadata/metadata-cache.ts';
import { isRefused } from '../replica/partition/partition.ts';
import type { ReplicaManager } from '../replica/replica-manager.ts';
import { type ApiError, apiError, noError, withText } from './common/api-error.ts';
import { type Handler, handler } from './common/handler.ts';

export interface DescribeProducersDependencies {
  metadata: MetadataCache;
  replicas: Pick<ReplicaManager, 'replica'>;
}

/** DescribeProducers: returns the producer state of local replicas, including followers. */
export function describeProducersHandler({ metadata, replicas }: DescribeProducersDependencies): Handler {
  const topicError = (requester: Requester, topic: string): ApiError => {
    const nameError = topicNameError(topic);
    if (nameError !== null) return apiError(ErrorCode.INVALID_TOPIC_EXCEPTION, nameError);
    if (!may(requester, 'READ', 'TOPIC', topic)) return withText(ErrorCode.TOPIC_AUTHORIZATION_FAILED);
    if (metadata.image.topic(topic) !== undefined) return noError;
    return withText(ErrorCode.UNKNOWN_TOPIC_OR_PARTITION);
  };
  const describe = (topic: string, index: number) => {
    const partition = replicas.replica(topic, index);
    if (isRefused(partition)) return partitionResponse(index, apiError(partition.error));
    const log = partition.localLog;
    if (log === undefined) return partitionResponse(index, apiError(ErrorCode.NOT_LEADER_OR_FOLLOWER));
    return partitionResponse(index, noError, log.activeProducers());
  };
  return handler({
    request: DescribeProducersRequest,
    response: DescribeProducersResponse,
    versions: [0, 0],
    handle: ({ topics }, context) => ({
      throttleTimeMs: 0,
      topics: topics.map(({ name, partitionIndexes }) => {
        const error = topicError(context, name);
        return {
          name,
          partitions: partitionIndexes.map((index) =>
            error === noError ? describe(name, index) : partitionResponse(index, error),
          ),
        };
      }),
    }),
  });
}

function partitionResponse(
  partitionIndex: number,
  { errorCode, errorMessage }: ApiError,
  activeProducers: readonly ActiveProducer[] = [],
) {
  return { partitionIndex, errorCode, errorMessage, activeProducers };
}
