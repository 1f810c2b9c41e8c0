import type { TopicPartition } from '../../../wire/kafka/topic-partition.ts';

export type { TopicPartition };

export interface BrokerNode {
  readonly id: number;
  readonly host: string;
  readonly port: number;
  readonly rack: string | null;
}

export interface PartitionInfo {
  readonly partition: number;
  /** -1 if the partition has no leader. */
  readonly leader: number;
  /** -1 if the broker does not report it. */
  readonly leaderEpoch: number;
  readonly replicas: readonly number[];
  readonly isr: readonly number[];
  readonly offlineReplicas: readonly number[];
}

export interface TopicInfo {
  readonly name: string;
  /** All zeros (`AAAAAAAAAAAAAAAAAAAAAA`) if the broker does not report it. */
  readonly topicId: string;
  readonly isInternal: boolean;
  /** Indexed by partition number, without gaps. */
  readonly partitions: readonly PartitionInfo[];
  /** Bit set of the operations that the caller is authorized for; undefined unless requested. */
  readonly authorizedOperations: number | undefined;
}

export interface NewLeader extends TopicPartition {
  readonly leader: number;
  readonly leaderEpoch: number;
}

/** An immutable snapshot of the brokers, the controller and the requested topics. */
export class ClusterMetadata {
  static readonly EMPTY: ClusterMetadata = new ClusterMetadata(null, -1, new Map(), new Map(), new Map());

  readonly clusterId: string | null;
  /** -1 if there is no controller. */
  readonly controllerId: number;
  readonly brokers: ReadonlyMap<number, BrokerNode>;
  readonly topics: ReadonlyMap<string, TopicInfo>;
  /** The error code of each requested topic that the broker could not describe. */
  readonly topicErrors: ReadonlyMap<string, number>;
  #namesById: ReadonlyMap<string, string> | undefined;

  constructor(
    clusterId: string | null,
    controllerId: number,
    brokers: ReadonlyMap<number, BrokerNode>,
    topics: ReadonlyMap<string, TopicInfo>,
    topicErrors: ReadonlyMap<string, number>,
  ) {
    this.clusterId = clusterId;
    this.controllerId = controllerId;
    this.brokers = brokers;
    this.topics = topics;
    this.topicErrors = topicErrors;
  }

  partition(topic: string, partition: number): PartitionInfo | undefined {
    return this.topics.get(topic)?.partitions[partition];
  }

  /** The partition's leader, if its address is known. */
  leaderOf(topic: string, partition: number): BrokerNode | undefined {
    return this.brokers.get(this.partition(topic, partition)?.leader ?? -1);
  }

  topicName(topicId: string): string | undefined {
    // Reversed, so that the first topic with an id wins.
    this.#namesById ??= new Map(
      [...this.topics.values()].reverse().map((topic) => [topic.topicId, topic.name]),
    );
    return this.#namesById.get(topicId);
  }

  /** Returns a copy with a broker that was discovered outside a Metadata response. */
  withBroker(node: BrokerNode): ClusterMetadata {
    const brokers = new Map(this.brokers).set(node.id, node);
    return new ClusterMetadata(this.clusterId, this.controllerId, brokers, this.topics, this.topicErrors);
  }

  /**
   * Returns a copy with the leader hints of a response (KIP-951). Hints with an outdated epoch are ignored.
   */
  withLeaders(leaders: readonly NewLeader[], nodes: readonly BrokerNode[]): ClusterMetadata {
    const brokers = new Map(this.brokers);
    for (const node of nodes) brokers.set(node.id, node);
    const topics = new Map(this.topics);
    for (const { topic, partition, leader, leaderEpoch } of leaders) {
      const info = topics.get(topic);
      const known = info?.partitions[partition];
      if (info === undefined || known === undefined || known.leaderEpoch >= leaderEpoch) continue;
      topics.set(topic, {
        ...info,
        partitions: info.partitions.with(partition, { ...known, leader, leaderEpoch }),
      });
    }
    return new ClusterMetadata(this.clusterId, this.controllerId, brokers, topics, this.topicErrors);
  }

  /** Returns a copy without the metadata and the errors of these topics. */
  withoutTopics(names: readonly string[]): ClusterMetadata {
    const [topics, topicErrors] = [new Map(this.topics), new Map(this.topicErrors)];
    for (const name of names) {
      topics.delete(name);
      topicErrors.delete(name);
    }
    return new ClusterMetadata(this.clusterId, this.controllerId, this.brokers, topics, topicErrors);
  }

  withoutController(): ClusterMetadata {
    return new ClusterMetadata(this.clusterId, -1, this.brokers, this.topics, this.topicErrors);
  }
}

/** Copies only the topic and partition, so that no internal state reaches the application. */
export function toTopicPartition({ topic, partition }: TopicPartition): TopicPartition {
  return { topic, partition };
}
