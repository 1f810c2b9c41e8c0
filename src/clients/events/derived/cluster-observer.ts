import { AdminCall } from '../../kafka/admin/admin-call.ts';
import type { Cluster } from '../../kafka/cluster/cluster.ts';
import { KafkaError } from '../../kafka/common/kafka-error.ts';
import { GroupObserver } from './group-observer.ts';
import { metadataChanges, type ObservedMetadata } from './metadata-changes.ts';
import type { Observer, RecordDerived } from './observed-history.ts';

export interface ObservedBrokers {
  readonly cluster: Cluster;
  /** The ids of the responding brokers that keep no events, and of those that do. */
  readonly withoutEvents: readonly number[];
  readonly withEvents: readonly number[];
  readonly timeoutMs: number;
}

/** Limits the load on the brokers: a cluster with 50,000 partitions is observed every 10 s. */
const PARTITIONS_PER_MS = 5;

/** Derives the events of the brokers that keep none: their groups' events, and the controller's. */
export class ClusterObserver implements Observer<ObservedBrokers> {
  intervalMs = 0;
  readonly #groups = new GroupObserver();
  #metadata: ObservedMetadata | undefined;

  async observe(brokers: ObservedBrokers, record: RecordDerived): Promise<string | undefined> {
    const { cluster, withoutEvents, withEvents, timeoutMs } = brokers;
    try {
      await this.#observeMetadata(brokers, record);
      const isComplete = withoutEvents.length + withEvents.length >= cluster.metadata.brokers.size;
      await this.#groups.observe(new AdminCall(cluster, { timeoutMs }), withoutEvents, isComplete, record);
      return undefined;
    } catch (error) {
      if (error instanceof KafkaError) return error.message;
      throw error;
    }
  }

  restart(): void {
    this.#metadata = undefined;
    this.#groups.restart();
  }

  async #observeMetadata(
    { cluster, withoutEvents, withEvents }: ObservedBrokers,
    record: RecordDerived,
  ): Promise<void> {
    const { controllerId } = cluster.metadata;
    if (withEvents.includes(controllerId)) {
      this.#metadata = undefined;
      return;
    }
    // Brokers receive updates at different times, so alternating between them would show changes being undone.
    const before = this.#metadata;
    const source =
      [before?.controllerId, controllerId].find((id) => withoutEvents.includes(id ?? -1)) ?? withoutEvents[0];
    if (source === undefined) return;
    const response = await cluster.askMetadata(null, false, source);
    // A broker that has just started knows no brokers and no topics.
    if (response.brokers.size === 0) return;
    const topics = new Map(response.topics);
    for (const name of response.topicErrors.keys()) {
      const known = before?.topics.get(name);
      if (known !== undefined) topics.set(name, known);
    }
    const after = { controllerId: response.controllerId, brokers: response.brokers, topics };
    for (const event of metadataChanges(before, after)) record({ kind: 'broker', id: source }, event);
    this.#metadata = after;
    const partitionCount = [...topics.values()].reduce((sum, { partitions }) => sum + partitions.length, 0);
    this.intervalMs = partitionCount / PARTITIONS_PER_MS;
  }
}
