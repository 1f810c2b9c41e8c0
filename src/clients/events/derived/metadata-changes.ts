import type { EventBody, PartitionState } from '../../../events/event.ts';
import type { ClusterMetadata, PartitionInfo, TopicInfo } from '../../kafka/cluster/cluster-metadata.ts';

export type ObservedMetadata = Pick<ClusterMetadata, 'controllerId' | 'brokers' | 'topics'>;

/** Metadata responses have no controller epoch. */
const UNKNOWN = { cause: 'unknown', controllerEpoch: -1 } as const;
const FIRST = { cause: 'first-observation', controllerEpoch: -1 } as const;
const PARTITIONS_PER_EVENT = 500;

/** The events that lead from one observation to the next. Without `before`, they describe the whole state. */
export function* metadataChanges(
  before: ObservedMetadata | undefined,
  after: ObservedMetadata,
): Generator<EventBody, void> {
  const { controllerId: controller, brokers, topics } = after;
  for (const broker of before?.brokers.keys() ?? []) {
    if (!brokers.has(broker)) yield { type: 'broker-lost', broker, ...UNKNOWN };
  }
  const previous = before?.controllerId ?? -1;
  if (controller >= 0 && controller !== previous) {
    const previousController = previous < 0 ? null : previous;
    yield { type: 'controller-elected', controller, previousController, ...UNKNOWN };
  }
  if (before === undefined) {
    yield { type: 'state-loaded', brokers: [...brokers.keys()].sort((a, b) => a - b), ...FIRST };
    for (const topic of topics.values()) yield* loaded(topic);
    return;
  }
  for (const broker of brokers.keys()) {
    if (!before.brokers.has(broker)) yield { type: 'broker-registered', broker, ...UNKNOWN };
  }
  for (const { name, topicId } of before.topics.values()) {
    if (topics.get(name)?.topicId !== topicId) yield { type: 'topic-deleted', topic: name, ...UNKNOWN };
  }
  for (const topic of topics.values()) {
    const known = before.topics.get(topic.name);
    yield* topicChanges(known?.topicId === topic.topicId ? known : undefined, topic);
  }
}

function* loaded({ name: topic, partitions: all }: TopicInfo): Generator<EventBody, void> {
  for (let start = 0; start < all.length; start += PARTITIONS_PER_EVENT) {
    const partitions = all.slice(start, start + PARTITIONS_PER_EVENT).map(stateOf);
    yield { type: 'topic-loaded', topic, partitions, ...FIRST };
  }
}

function* topicChanges(before: TopicInfo | undefined, after: TopicInfo): Generator<EventBody, void> {
  const { name: topic, partitions } = after;
  if (before === undefined)
    yield { type: 'topic-created', topic, partitionCount: partitions.length, ...UNKNOWN };
  for (const partition of partitions) {
    const known = before?.partitions[partition.partition];
    const type = known === undefined ? 'leader-changed' : changeOf(known, partition);
    if (type === undefined) continue;
    const previousLeader = known === undefined ? null : stateOf(known).leader;
    const previousIsr = known?.isr ?? [];
    yield { type, topic, broker: null, previousLeader, previousIsr, ...stateOf(partition), ...UNKNOWN };
  }
}

function changeOf(
  before: PartitionInfo,
  after: PartitionInfo,
): 'leader-changed' | 'isr-changed' | 'replicas-changed' | undefined {
  if (before.leader !== after.leader) return 'leader-changed';
  if (before.isr.length !== after.isr.length || before.isr.some((id) => !after.isr.includes(id)))
    return 'isr-changed';
  return before.replicas.join() === after.replicas.join() ? undefined : 'replicas-changed';
}

function stateOf({ partition, leader, leaderEpoch, isr, replicas }: PartitionInfo): PartitionState {
  return { partition, leader: leader < 0 ? null : leader, leaderEpoch, isr, replicas };
}
