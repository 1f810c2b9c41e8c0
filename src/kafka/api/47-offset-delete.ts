import { ErrorCode } from '../../wire/kafka/errors.ts';
import { OffsetDeleteRequest, OffsetDeleteResponse } from '../../wire/kafka/messages/47-offset-delete.ts';
import { byAccess, may } from '../authorizer/access.ts';
import type { GroupApi } from './common/group-request.ts';
import { type Handler, handler } from './common/handler.ts';
import { refusedTopics } from './common/refused-topics.ts';

/** OffsetDelete (KIP-496): deletes committed offsets, except for topics that the group subscribes to. */
export function offsetDeleteHandler({ coordinator, image }: GroupApi): Handler {
  return handler({
    request: OffsetDeleteRequest,
    response: OffsetDeleteResponse,
    versions: [0, 0],
    async handle(request, context) {
      if (!may(context, 'DELETE', 'GROUP', request.groupId))
        return { errorCode: ErrorCode.GROUP_AUTHORIZATION_FAILED, throttleTimeMs: 0, topics: [] };
      const { allowed, denied } = byAccess(context, ['READ', 'TOPIC'], request.topics, ({ name }) => name);
      const cluster = image();
      const exists = (topic: string, partition: number): boolean =>
        cluster.partition(topic, partition) !== undefined;
      const { error, topics } = await coordinator.deleteOffsets(
        request.groupId,
        allowed.map(({ name, partitions }) => ({
          topic: name,
          partitions: partitions.map((each) => each.partitionIndex).filter((index) => exists(name, index)),
        })),
      );
      if (error !== ErrorCode.NONE) return { errorCode: error, throttleTimeMs: 0, topics: [] };
      return {
        errorCode: ErrorCode.NONE,
        throttleTimeMs: 0,
        // The coordinator returns topics in request order.
        topics: refusedTopics(denied, ErrorCode.TOPIC_AUTHORIZATION_FAILED).concat(
          allowed.map(({ name, partitions }, i) => {
            const errors = new Map(topics[i]?.partitions.map((each) => [each.partition, each.error]));
            return {
              name,
              partitions: partitions.map(({ partitionIndex }) => ({
                partitionIndex,
                errorCode: errors.get(partitionIndex) ?? ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
              })),
            };
          }),
        ),
      };
    },
  });
}
