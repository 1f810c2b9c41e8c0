import { groupBy } from '../../base/collections.ts';
import type { Volume } from '../../env/disk.ts';
import { ErrorCode } from '../../wire/kafka/errors.ts';
import {
  DescribeLogDirsRequest,
  DescribeLogDirsResponse,
} from '../../wire/kafka/messages/35-describe-log-dirs.ts';
import { type TopicPartition, topicPartitionKey } from '../../wire/kafka/topic-partition.ts';
import type { BrokerLink } from './broker-link.ts';

const DESCRIBE_LOG_DIRS = { request: DescribeLogDirsRequest, response: DescribeLogDirsResponse };
/** The first version with the sizes of volumes (KIP-827). */
const VERSION = 4;
const UNKNOWN: Volume = { totalBytes: -1, usableBytes: -1 };

/** The volumes of a broker's online replicas, by partition key. Sizes are -1 if the broker does not tell them. */
export async function listReplicaVolumes(
  link: BrokerLink,
  partitions: readonly TopicPartition[],
): Promise<Map<string, Volume>> {
  const topics = Array.from(
    groupBy(partitions, ({ topic }) => topic),
    ([topic, items]) => ({ topic, partitions: items.map(({ partition }) => partition) }),
  );
  const isServed = await link.serves(DescribeLogDirsRequest, VERSION);
  const response = isServed ? await link.request(DESCRIBE_LOG_DIRS, VERSION, { topics }) : undefined;
  if (response?.errorCode !== ErrorCode.NONE)
    return new Map(partitions.map((each) => [topicPartitionKey(each), UNKNOWN]));
  const volumes = new Map<string, Volume>();
  for (const { totalBytes, usableBytes, topics: hosted } of response.results)
    for (const { name: topic, partitions: replicas } of hosted)
      for (const { partitionIndex: partition } of replicas.filter(({ isFutureKey }) => !isFutureKey))
        volumes.set(topicPartitionKey({ topic, partition }), { totalBytes, usableBytes });
  return volumes;
}
