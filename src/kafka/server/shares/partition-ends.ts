import type { Log } from '../../../env/log.ts';
import { ErrorCode } from '../../../wire/kafka/errors.ts';
import { ListOffsetsRequest, ListOffsetsResponse } from '../../../wire/kafka/messages/02-list-offsets.ts';
import { byTopic } from '../../api/by-topic.ts';
import type { SharePartitionId } from '../../coordinator/share/share-states.ts';
import { ListOffsetsTimestamp } from '../../log/log-types.ts';
import { type TopicPartition, topicPartitionKey } from '../../log/topic-partition.ts';
import type { MetadataCache } from '../../metadata/metadata-cache.ts';
import { isRefused } from '../../replica/partition.ts';
import type { ReplicaManager } from '../../replica/replica-manager.ts';
import type { BrokerLinks } from '../transactions/broker-links.ts';

export interface PartitionEndsParts {
  readonly log: Log;
  readonly brokerId: number;
  readonly metadata: MetadataCache;
  readonly replicas: Pick<ReplicaManager, 'lookup'>;
  readonly links: BrokerLinks;
}

const LIST_OFFSETS_VERSION = 5;
const CONSUMER = -1;

/** The high watermarks of partitions, in their order; undefined where the leader does not tell. */
export async function partitionEnds(
  parts: PartitionEndsParts,
  ids: readonly SharePartitionId[],
): Promise<(number | undefined)[]> {
  const { image } = parts.metadata;
  const partitions = ids.map(({ topicId, partition }) => image.topicById(topicId)?.partitions.get(partition));
  const ends = new Map<string, number>();
  const asking = Array.from(image.brokers.keys(), async (brokerId) => {
    const led = new Set(partitions.flatMap((each) => (each?.leader === brokerId ? each : [])));
    if (brokerId === parts.brokerId) for (const each of led) endHere(parts, each, ends);
    else if (led.size > 0) await endsAt(parts, brokerId, led, ends);
  });
  await Promise.all(asking);
  return partitions.map((each) => (each === undefined ? undefined : ends.get(topicPartitionKey(each))));
}

function endHere(
  { replicas }: PartitionEndsParts,
  partition: TopicPartition,
  ends: Map<string, number>,
): void {
  const replica = replicas.lookup(partition);
  if (isRefused(replica) || replica.isEndUnknown) return;
  const log = replica.logFor(-1, true);
  if (!isRefused(log)) ends.set(topicPartitionKey(partition), log.highWatermark);
}

async function endsAt(
  { links, log }: PartitionEndsParts,
  brokerId: number,
  partitions: Iterable<TopicPartition>,
  ends: Map<string, number>,
): Promise<void> {
  const topics = Array.from(byTopic(partitions), ([name, each]) => ({
    name,
    partitions: each.map(({ partition }) => ({
      partitionIndex: partition,
      timestamp: ListOffsetsTimestamp.LATEST,
    })),
  }));
  try {
    const messages = { request: ListOffsetsRequest, response: ListOffsetsResponse };
    const answer = await links
      .to(brokerId)
      .request(messages, LIST_OFFSETS_VERSION, { replicaId: CONSUMER, topics });
    for (const { name: topic, partitions: told } of answer.topics) {
      for (const { partitionIndex: partition, errorCode, offset } of told) {
        if (errorCode === ErrorCode.NONE) ends.set(topicPartitionKey({ topic, partition }), offset);
      }
    }
  } catch (error) {
    log.info('the lag of a share group is not known: a leader does not answer', {
      broker: brokerId,
      error: String(error),
    });
  }
}
