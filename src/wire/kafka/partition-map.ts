import { getOrPut } from '../../base/collections.ts';
import type { TopicPartition } from './topic-partition.ts';

/**
 * Values by topic and partition number. A lookup allocates nothing, and requests list their partitions by topic, so
 * the topic is resolved only when it differs from that of the previous lookup.
 */
export class PartitionMap<T> {
  private readonly topics = new Map<string, Map<number, T>>();
  private lastTopic: string | undefined;
  private lastPartitions: Map<number, T> | undefined;

  get(topic: string, partition: number): T | undefined {
    if (topic !== this.lastTopic) this.lastPartitions = this.topics.get(topic);
    // Also after a match: the same string object is compared by its address, an equal one by its characters.
    this.lastTopic = topic;
    return this.lastPartitions?.get(partition);
  }

  set({ topic, partition }: TopicPartition, value: T): void {
    getOrPut(this.topics, topic, () => new Map<number, T>()).set(partition, value);
    this.lastTopic = undefined;
  }

  delete({ topic, partition }: TopicPartition): void {
    const partitions = this.topics.get(topic);
    partitions?.delete(partition);
    if (partitions?.size === 0) this.topics.delete(topic);
  }

  *values(): IterableIterator<T> {
    for (const partitions of this.topics.values()) yield* partitions.values();
  }
}
