import { ErrorCode } from '../../wire/kafka/errors.ts';
import {
  OffsetForLeaderEpochRequest,
  OffsetForLeaderEpochResponse,
} from '../../wire/kafka/messages/23-offset-for-leader-epoch.ts';
import { may, mayOnCluster } from '../authorizer/access.ts';
import { isRefused } from '../replica/partition/partition.ts';
import type { ReplicaManager } from '../replica/replica-manager.ts';
import { type Handler, handler } from './common/handler.ts';

/** OffsetForLeaderEpoch: returns the end offset of a leader epoch in this log, or -1 for an unknown epoch. */
export function offsetForLeaderEpochHandler({
  replicas,
}: {
  replicas: Pick<ReplicaManager, 'replica'>;
}): Handler {
  return handler({
    request: OffsetForLeaderEpochRequest,
    response: OffsetForLeaderEpochResponse,
    versions: [0, 4],
    handle(request, context) {
      const isBroker = mayOnCluster(context, 'CLUSTER_ACTION', 'allowed');
      const topics = request.topics.map(({ topic, partitions }) => {
        const isAllowed = isBroker || may(context, 'DESCRIBE', 'TOPIC', topic);
        return {
          topic,
          partitions: partitions.map(({ partition, currentLeaderEpoch, leaderEpoch }) =>
            isAllowed
              ? endOf(topic, partition, currentLeaderEpoch, leaderEpoch)
              : { partition, errorCode: ErrorCode.TOPIC_AUTHORIZATION_FAILED },
          ),
        };
      });
      return { topics };
    },
  });

  function endOf(topic: string, partition: number, currentLeaderEpoch: number, wantedEpoch: number) {
    const replica = replicas.replica(topic, partition);
    const log = isRefused(replica) ? replica : replica.logFor(currentLeaderEpoch, true);
    if (isRefused(log)) return { partition, errorCode: log.error };
    const { leaderEpoch, endOffset } = log.endOffsetForEpoch(wantedEpoch);
    return { partition, errorCode: ErrorCode.NONE, leaderEpoch, endOffset };
  }
}
