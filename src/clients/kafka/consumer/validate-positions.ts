import { getOrPut } from '../../../base/collections.ts';
import { ErrorCode } from '../../../wire/kafka/errors.ts';
import {
  OffsetForLeaderEpochRequest,
  OffsetForLeaderEpochResponse,
} from '../../../wire/kafka/messages/23-offset-for-leader-epoch.ts';
import type { Cluster } from '../cluster/cluster.ts';
import { BrokerError, isKafkaError, withTopic } from '../common/kafka-error.ts';
import type { AssignedPartition } from './state/assigned-partition.ts';

const API = { request: OffsetForLeaderEpochRequest, response: OffsetForLeaderEpochResponse };
/** Earlier versions need cluster permissions that consumers do not have. */
const FIRST_VERSION = 3;

interface Failure {
  readonly partition: AssignedPartition;
  readonly error: unknown;
}

interface Truncation {
  readonly partition: AssignedPartition;
  /** The offset at which the leader's log diverges; undefined if the leader does not know. */
  readonly endOffset: number | undefined;
}

/**
 * Detects log truncation: asks the leaders where the last fetched epoch ends (KIP-320). Valid partitions
 * resume fetching.
 */
export async function validatePositions(
  cluster: Cluster,
  partitions: readonly AssignedPartition[],
  jumps: ReadonlyMap<AssignedPartition, number>,
): Promise<{ failed: Failure[]; truncated: Truncation[] }> {
  const failed: Failure[] = [];
  const truncated: Truncation[] = [];
  const byLeader = new Map<number, AssignedPartition[]>();
  for (const partition of partitions) {
    const leader = cluster.metadata.leaderOf(partition.topic, partition.partition);
    if (leader !== undefined) getOrPut(byLeader, leader.id, () => []).push(partition);
    else
      failed.push({
        partition,
        error: withTopic(partition, new BrokerError(ErrorCode.LEADER_NOT_AVAILABLE, String(partition))),
      });
  }
  const stillAsked = (partition: AssignedPartition): boolean =>
    !partition.gone && partition.phase === 'validating' && partition.jumps === jumps.get(partition);
  await Promise.all(
    [...byLeader].map(async ([nodeId, group]) => {
      try {
        const epochs = new Map(
          group.map((partition) => [
            partition,
            cluster.metadata.partition(partition.topic, partition.partition)?.leaderEpoch ?? -1,
          ]),
        );
        const responses = await ask(cluster, nodeId, epochs);
        for (const [partition, epoch] of epochs) {
          const result = responses.get(`${partition.topic}-${partition.partition}`);
          if (!stillAsked(partition)) continue;
          if (result === undefined || result.errorCode !== ErrorCode.NONE) {
            const errorCode = result?.errorCode ?? ErrorCode.UNKNOWN_SERVER_ERROR;
            failed.push({
              partition,
              error: withTopic(partition, new BrokerError(errorCode, `leader epoch of ${partition}`)),
            });
            continue;
          }
          partition.phase = 'fetching';
          partition.leaderEpoch = epoch;
          if (result.endOffset < 0 || result.leaderEpoch < 0)
            truncated.push({ partition, endOffset: undefined });
          else if (result.endOffset < partition.fetchOffset) {
            if (result.endOffset >= partition.position) {
              partition.forgetFetched();
              // The delivered records may have another epoch, so validate again.
              partition.leaderEpoch = -1;
            } else truncated.push({ partition, endOffset: result.endOffset });
          }
        }
      } catch (error) {
        if (!isKafkaError(error, 'UNSUPPORTED')) {
          for (const partition of group) failed.push({ partition, error });
          return;
        }
        // The broker does not support validation, so assume that the positions are valid.
        for (const partition of group.filter(stillAsked)) {
          partition.phase = 'fetching';
          partition.leaderEpoch =
            cluster.metadata.partition(partition.topic, partition.partition)?.leaderEpoch ?? -1;
        }
      }
    }),
  );
  return { failed, truncated };
}

async function ask(cluster: Cluster, nodeId: number, epochs: ReadonlyMap<AssignedPartition, number>) {
  const topics = new Map<string, { partition: number; currentLeaderEpoch: number; leaderEpoch: number }[]>();
  for (const [{ topic, partition, fetchEpoch }, currentLeaderEpoch] of epochs) {
    getOrPut(topics, topic, () => []).push({ partition, currentLeaderEpoch, leaderEpoch: fetchEpoch });
  }
  const response = await cluster.request(
    nodeId,
    API,
    { replicaId: -1, topics: [...topics].map(([topic, partitions]) => ({ topic, partitions })) },
    { versions: { min: FIRST_VERSION, max: OffsetForLeaderEpochRequest.versions.max } },
  );
  return new Map(
    response.topics.flatMap(({ topic, partitions }) =>
      partitions.map((result) => [`${topic}-${result.partition}`, result] as const),
    ),
  );
}
