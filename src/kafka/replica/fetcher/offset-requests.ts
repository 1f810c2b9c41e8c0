import { groupBy } from '../../../base/collections.ts';
import { ListOffsetsRequest, ListOffsetsResponse } from '../../../wire/kafka/messages/02-list-offsets.ts';
import {
  OffsetForLeaderEpochRequest,
  OffsetForLeaderEpochResponse,
} from '../../../wire/kafka/messages/23-offset-for-leader-epoch.ts';
import type { Draft } from '../../../wire/kafka/schema/index.ts';
import type { FollowedPartition } from './followed-partition.ts';

export const ListOffsets = { request: ListOffsetsRequest, response: ListOffsetsResponse };
export const OffsetForLeaderEpoch = {
  request: OffsetForLeaderEpochRequest,
  response: OffsetForLeaderEpochResponse,
};

/** Asks the leader where each `leaderEpoch` ends in its log. */
export function epochEndRequest(
  replicaId: number,
  asked: Iterable<{ entry: FollowedPartition; leaderEpoch: number }>,
): Draft<typeof OffsetForLeaderEpochRequest> {
  const topics = groupBy(asked, ({ entry }) => entry.partition.topicPartition.topic);
  return {
    replicaId,
    topics: Array.from(topics, ([topic, items]) => ({
      topic,
      partitions: items.map(({ entry, leaderEpoch }) => ({
        partition: entry.partition.topicPartition.partition,
        currentLeaderEpoch: entry.leaderEpoch,
        leaderEpoch,
      })),
    })),
  };
}

/** Asks the leader for each partition's offset at `timestamp`. */
export function listOffsetsRequest(
  replicaId: number,
  asked: Iterable<FollowedPartition>,
  timestamp: number,
): Draft<typeof ListOffsetsRequest> {
  const topics = groupBy(asked, ({ partition }) => partition.topicPartition.topic);
  return {
    replicaId,
    topics: Array.from(topics, ([topic, items]) => ({
      name: topic,
      partitions: items.map(({ partition, leaderEpoch }) => ({
        partitionIndex: partition.topicPartition.partition,
        currentLeaderEpoch: leaderEpoch,
        timestamp,
      })),
    })),
  };
}
