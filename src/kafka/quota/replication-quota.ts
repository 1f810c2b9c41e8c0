import type { TopicPartition } from '../../wire/kafka/topic-partition.ts';
import { SampledRate, type SampleWindows } from './sampled-rate.ts';

/**
 * A replication throttle, as leaders and fetchers use it. On both sides, an out-of-sync replica of a
 * throttled partition waits while the quota is exceeded, and in-sync replicas never do. Times are monotonic
 * milliseconds.
 */
export interface ReplicaQuota {
  isThrottled(topicPartition: TopicPartition): boolean;
  isQuotaExceeded(nowMs: number): boolean;
  /** Counts bytes replicated for throttled partitions. The total may exceed the quota. */
  record(bytes: number, nowMs: number): void;
}

/** The partitions of a topic whose replica on this broker is throttled. */
export type ThrottledPartitions = 'all' | ReadonlySet<number>;

/**
 * One replication throttle: leader, follower or moves between log directories (`ReplicationQuotaManager`,
 * KIP-73). Without a rate it is never exceeded.
 */
export class ReplicationQuota implements ReplicaQuota {
  readonly #rate: SampledRate;
  readonly #throttled = new Map<string, ThrottledPartitions>();
  #bytesPerSecond = Number.POSITIVE_INFINITY;

  constructor(windows: SampleWindows) {
    this.#rate = new SampledRate(windows);
  }

  setRate(bytesPerSecond: number): void {
    this.#bytesPerSecond = bytesPerSecond;
  }

  /** Replaces a topic's throttled partitions. */
  setThrottled(topic: string, partitions: ThrottledPartitions): void {
    if (partitions !== 'all' && partitions.size === 0) this.#throttled.delete(topic);
    else this.#throttled.set(topic, partitions);
  }

  isThrottled({ topic, partition }: TopicPartition): boolean {
    const partitions = this.#throttled.get(topic);
    return partitions !== undefined && (partitions === 'all' || partitions.has(partition));
  }

  isQuotaExceeded(nowMs: number): boolean {
    return this.#rate.perSecond(nowMs) > this.#bytesPerSecond;
  }

  record(bytes: number, nowMs: number): void {
    this.#rate.record(bytes, nowMs);
  }
}
