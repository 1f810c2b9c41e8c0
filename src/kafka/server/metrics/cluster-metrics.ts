import { gauge, type MetricFamily } from '../../../metrics/families.ts';
import type { ClusterImage, PartitionImage } from '../../metadata/cluster-image.ts';
import type { Partition } from '../../replica/partition/partition.ts';
import { each, partitionLabels } from './series.ts';

const OF_EACH: readonly (readonly [name: string, help: string, (of: PartitionImage) => number | boolean])[] =
  [
    ['leader', 'Id of the partition leader; -1 for none.', ({ leader }) => leader],
    [
      'leader_is_preferred',
      'Whether the preferred replica is the leader.',
      ({ leader, replicas }) => leader === replicas[0],
    ],
    ['replicas', 'Number of replicas of the partition.', ({ replicas }) => replicas.length],
    ['in_sync_replica', 'Number of in-sync replicas of the partition.', ({ isr }) => isr.length],
    [
      'under_replicated_partition',
      'Whether the partition is under-replicated.',
      (of) => of.isr.length < of.replicas.length,
    ],
  ];

/**
 * The metrics that kafka_exporter derives from Metadata. Only the controller exports them, as it also knows
 * leaderless partitions.
 */
export function* clusterMetrics(image: ClusterImage): Iterable<MetricFamily> {
  yield gauge('kafka_brokers', 'Brokers of the cluster.', image.brokers.size);
  yield gauge(
    'kafka_broker_info',
    'A broker, and its first advertised address.',
    each(
      image.brokers.values(),
      ({ id, endpoints: [first] }) => ({
        address: first ? `${first.host}:${first.port}` : '',
        id,
      }),
      () => 1,
    ),
  );
  const counts = each(
    image.topics(),
    ({ name }) => ({ topic: name }),
    ({ partitions }) => partitions.size,
  );
  yield gauge('kafka_topic_partitions', 'Partitions of a topic.', counts);
  for (const [name, help, read] of OF_EACH) {
    yield gauge(`kafka_topic_partition_${name}`, help, each(partitionsOf(image), partitionLabels, read));
  }
}

function* partitionsOf(image: ClusterImage): Iterable<PartitionImage> {
  for (const topic of image.topics()) yield* topic.partitions.values();
}

/** The metrics that kafka_exporter fetches from partition leaders. */
export function* leaderMetrics(replicas: readonly Partition[]): Iterable<MetricFamily> {
  const labels = ({ topicPartition }: Partition) => partitionLabels(topicPartition);
  const ledLog = (replica: Partition) => (replica.isLeader ? replica.localLog : undefined);
  yield gauge(
    'kafka_topic_partition_current_offset',
    'The high watermark.',
    // A new leader's high watermark may be below the previous leader's, which rate() would treat as a reset.
    each(replicas, labels, (replica) => (replica.isEndUnknown ? undefined : ledLog(replica)?.highWatermark)),
  );
  yield gauge(
    'kafka_topic_partition_oldest_offset',
    'The log start offset.',
    each(replicas, labels, (replica) => ledLog(replica)?.logStartOffset),
  );
}
