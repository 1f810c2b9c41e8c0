import type { Cluster } from '../../cluster/cluster.ts';
import type { TopicPartition } from '../../cluster/cluster-metadata.ts';
import type { ClientMetrics } from './consumer-metrics.ts';
import type { ConsumerSettings, OffsetReset } from './consumer-options.ts';
import type { ConsumerTraces } from './consumer-traces.ts';
import type { Subscription } from './subscription.ts';

/** What the parts of a consumer share, and how they tell it that something has happened. */
export interface ConsumerContext {
  readonly cluster: Cluster;
  readonly settings: ConsumerSettings<unknown, unknown>;
  readonly subscription: Subscription;
  readonly metrics: ClientMetrics;
  readonly traces: ConsumerTraces;
  /** Looks soon for what is to be done; after `delayMs` when it is given. */
  drive(delayMs?: number): void;
  /** Something may be there for who waits for records. */
  wake(): void;
  /** The next read rejects with this error. `topic` is given when the error concerns only that topic. */
  fail(error: unknown, topic?: string): void;
  /** What is known of the cluster is outdated. */
  refreshMetadata(): void;
  /** @internal Replaces `autoOffsetReset`: kafkajs has a policy per topic. */
  resetPolicyOf?(topic: string): OffsetReset;
  /** @internal The position is about to be reset, because the log does not have it. */
  onOutOfRange?(partition: TopicPartition): void;
  /** @internal The log was truncated below the position; to `endOffset`, if that is known. */
  onTruncated?(partition: TopicPartition, endOffset: number | undefined): void;
}
