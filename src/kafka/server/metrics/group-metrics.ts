import type { Steps } from '../../../base/steps.ts';
import type { TimeSlicer } from '../../../base/time-slicer.ts';
import { gauge, type MetricFamily, type Sample } from '../../../metrics/families.ts';
import { topicPartitionKey } from '../../../wire/kafka/topic-partition.ts';
import type { GroupShard } from '../../coordinator/group/group-shard.ts';
import {
  localHighWatermark,
  type PartitionEndsDependencies,
  remoteHighWatermarks,
} from '../../inter-broker/partition-ends.ts';
import type { PartitionImage } from '../../metadata/cluster-image.ts';
import { countOf, each } from './series.ts';

const MANAGER = 'kafka_coordinator_group_groupmetadatamanager';
const STATES = ['Stable', 'Empty', 'PreparingRebalance', 'CompletingRebalance', 'Dead'];
/** Estimated cost of one group or one offset, in microseconds. */
const STEP_US = 1;

interface Group {
  readonly consumergroup: string;
  readonly state: string;
  /** Undefined for share groups, which kafka_exporter does not support. */
  readonly members: number | undefined;
}

/** The offsets that one group has in one topic. */
interface Progress {
  readonly labels: { readonly consumergroup: string; readonly topic: string };
  readonly partitions: { readonly partition: number; readonly offset: number; lag: number | undefined }[];
  /** Partitions whose offset is beyond the high watermark. Their lag is 0, so that sums of lags stay right. */
  beyondEnd: number;
}

/** The groups that a broker coordinates, as they were when a scrape began. */
export interface GroupSnapshot {
  readonly groups: Group[];
  readonly progress: Progress[];
  /** Partitions with committed offsets that other brokers lead. */
  readonly elsewhere: Set<PartitionImage>;
}

export async function snapshotGroups(
  shards: readonly GroupShard[],
  deps: PartitionEndsDependencies,
  pace: TimeSlicer,
): Promise<GroupSnapshot> {
  const snapshot: GroupSnapshot = { groups: [], progress: [], elsewhere: new Set() };
  for (const shard of shards) await pace.run(readShard(shard, deps, snapshot), () => true);
  // Read high watermarks after the offsets, so that none is behind an offset that a consumer has reached.
  const ends = await remoteHighWatermarks(deps, snapshot.elsewhere);
  await pace.run(findLags(snapshot.progress, deps, ends), () => true);
  return snapshot;
}

function* readShard(
  shard: GroupShard,
  deps: PartitionEndsDependencies,
  snapshot: GroupSnapshot,
): Steps<void> {
  for (const { groupId: consumergroup, state, groupType } of shard.list()) {
    const size = shard.findModernGroup(consumergroup)?.members.size ?? shard.find(consumergroup)?.size;
    snapshot.groups.push({ consumergroup, state, members: groupType === 'share' ? undefined : size });
    let count = 1;
    for (const [topic, offsets] of shard.store.offsets(consumergroup)) {
      const known = deps.metadata.image.topic(topic)?.partitions;
      const partitions: Progress['partitions'] = [];
      for (const [partition, stored] of offsets) {
        const image = known?.get(partition);
        if (image === undefined || stored.offset < 0 || shard.removal.isForgotten(stored)) continue;
        if (image.leader !== deps.brokerId) snapshot.elsewhere.add(image);
        partitions.push({ partition, offset: Number(stored.offset), lag: undefined });
      }
      if (partitions.length > 0)
        snapshot.progress.push({ labels: { consumergroup, topic }, partitions, beyondEnd: 0 });
      count += offsets.size;
    }
    yield count * STEP_US;
  }
}

function* findLags(
  progress: readonly Progress[],
  deps: PartitionEndsDependencies,
  ends: ReadonlyMap<string, number>,
): Steps<void> {
  for (const ofTopic of progress) {
    const { labels, partitions } = ofTopic;
    for (const one of partitions) {
      const topicPartition = { topic: labels.topic, partition: one.partition };
      const end = ends.get(topicPartitionKey(topicPartition)) ?? localHighWatermark(deps, topicPartition);
      if (end !== undefined) one.lag = Math.max(0, end - one.offset);
      if (end !== undefined && one.offset > end) ofTopic.beyondEnd++;
      yield STEP_US;
    }
  }
}

export function* groupMetrics({ groups, progress }: GroupSnapshot): Iterable<MetricFamily> {
  const offsets = progress.reduce((sum, { partitions }) => sum + partitions.length, 0);
  yield gauge(`${MANAGER}_numgroups`, 'Groups that this broker coordinates.', groups.length);
  yield gauge(
    `${MANAGER}_numoffsets`,
    'Committed offsets of the groups that this broker coordinates.',
    offsets,
  );
  for (const state of STATES) {
    const count = countOf(groups, (group) => group.state === state);
    yield gauge(`${MANAGER}_numgroups${state.toLowerCase()}`, `Groups in the state ${state}.`, count);
  }
  const members = each(
    groups,
    ({ consumergroup }) => ({ consumergroup }),
    (group) => group.members,
  );
  yield gauge('kafka_consumergroup_members', 'Members of a group.', members);
  yield gauge(
    'kafka_consumergroup_current_offset',
    'The committed offset.',
    ofPartitions(progress, 'offset'),
  );
  yield gauge(
    'kafka_consumergroup_current_offset_sum',
    'Sum of the committed offsets in a topic.',
    ofTopics(progress, 'offset'),
  );
  yield gauge(
    'kafka_consumergroup_lag',
    'Offsets from the committed offset to the high watermark.',
    ofPartitions(progress, 'lag'),
  );
  yield gauge('kafka_consumergroup_lag_sum', 'The sum of the lags in a topic.', ofTopics(progress, 'lag'));
  yield gauge(
    'streamkeeper_consumergroup_partitions_beyond_end',
    'Partitions of a topic whose committed offset is beyond the high watermark.',
    each(
      progress,
      ({ labels }) => labels,
      ({ beyondEnd }) => beyondEnd,
    ),
  );
}

function* ofPartitions(progress: readonly Progress[], which: 'offset' | 'lag'): Iterable<Sample> {
  for (const { labels, partitions } of progress) {
    yield* each(
      partitions,
      ({ partition }) => ({ consumergroup: labels.consumergroup, partition, topic: labels.topic }),
      (one) => one[which],
    );
  }
}

function* ofTopics(progress: readonly Progress[], which: 'offset' | 'lag'): Iterable<Sample> {
  for (const { labels, partitions } of progress) {
    const known = partitions.flatMap((one) => one[which] ?? []);
    if (known.length > 0) yield { value: known.reduce((sum, value) => sum + value, 0), labels };
  }
}
