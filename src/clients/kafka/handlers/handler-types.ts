import type { Duration } from '../../../base/duration.ts';
import type { Env } from '../../../env/env.ts';
import type { TopicPartition } from '../cluster/cluster-metadata.ts';
import type { ClusterOptions } from '../cluster/cluster-options.ts';
import type { GroupMetadata } from '../consumer/state/consumer-offsets.ts';
import type { ConsumerRecord, ReceivedBatch, ReceivedRecord } from '../consumer/state/consumer-record.ts';
import type { ProducerRecord } from '../producer/state/producer-record.ts';

export interface HandlerContext {
  /**
   * Aborted when the partition may be another member's by now (share consumer: when the record's lock is lost), or
   * `finishWithin` is over. However such a call ends, its record comes again.
   */
  readonly signal: AbortSignal;
  /** Counts from 1, and from 1 again at each owner of the partition (share consumer: in each delivery). */
  readonly attempt: number;
}

/** A record is dealt with when its handler returns, or the promise that it gives is fulfilled. */
export type RecordHandler<K, V> = (record: ReceivedRecord<K, V>, context: HandlerContext) => unknown;
export type BatchHandler<K, V> = (batch: ReceivedBatch<K, V>, context: HandlerContext) => unknown;

type Results<K, V> = ProducerRecord<K, V> | readonly ProducerRecord<K, V>[] | undefined;

/** Gives what is to be written for a record: one record, several or none. */
export type TransformHandler<A, B, K, V> = (
  record: ReceivedRecord<A, B>,
  context: HandlerContext,
) => Results<K, V> | Promise<Results<K, V>>;

export interface RetryOptions {
  /** Calls for a record, the first included; may be `Infinity`. Default 5. */
  readonly attempts?: number;
  /** Before the second call; it doubles with each further one. Default 100 ms. */
  readonly backoff?: Duration;
  /** Default 30 s. */
  readonly maxBackoff?: Duration;
  /** Whether an error is worth another call. Default: every one. */
  readonly when?: (error: unknown) => boolean;
}

/** Where records go that have failed for good. Made by `deadLetters`. */
export interface DeadLetters {
  topicOf(record: ConsumerRecord<unknown, unknown>): string;
  /** The producer for a run that has none. */
  connect(env: Env, options: ClusterOptions): LetterBox;
}

export interface LetterBox {
  send(letter: ProducerRecord<Uint8Array, Uint8Array>, options: { signal: AbortSignal }): Promise<unknown>;
  close(options: { timeoutMs: number }): Promise<void>;
}

export interface HandlingOptions {
  /** A number says `attempts`. Default: one call. */
  readonly retry?: number | RetryOptions;
  /** What becomes of a record whose last call has failed. Default: the run ends with the error. */
  readonly then?: DeadLetters;
  /** Does what `stop()` does. */
  readonly signal?: AbortSignal;
  /** For what is at hand at a stop or a rebalance; then signals are aborted. Default 20 s, or half of `maxPollIntervalMs`. */
  readonly finishWithin?: Duration;
}

export interface RunOptions extends HandlingOptions {
  /** Calls at a time, over all partitions. Default 1. */
  readonly concurrency?: number;
  /** Which records are handled one after the other: those of a partition (the default), those of a key in it, or none. */
  readonly order?: 'partition' | 'key' | 'none';
  /** Records of a partition that are held from its oldest unfinished one on. Default 1000, or twice what may be in calls. */
  readonly readAhead?: number;
}

export interface BatchOptions extends RunOptions {
  readonly order?: 'partition' | 'none';
  /** The most records in a batch. Default `maxPollRecords`. */
  readonly size?: number;
  /** How long the first record of a batch waits for it to become full. Default 0: a batch is what is there. */
  readonly wait?: Duration;
}

/** For a record whose handler has failed. `release`: it is delivered again, to any member. `reject`: it is not. */
export type ShareErrorAction = 'release' | 'reject';

export interface ShareRunOptions extends HandlingOptions {
  /** Calls at a time. Default 1. */
  readonly concurrency?: number;
  /** Records that are acquired in addition to those in calls. Default 0. */
  readonly readAhead?: number;
  /** What happens to a record after its last attempt has failed. Default `release`, or `reject` if `then` is set. */
  readonly onError?:
    | ShareErrorAction
    | ((
        error: unknown,
        record: ConsumerRecord<unknown, unknown>,
      ) => ShareErrorAction | PromiseLike<ShareErrorAction>);
  /** Where a record is written before it is rejected. */
  readonly then?: DeadLetters;
  /** How long `stop()` waits for calls in progress before it aborts their signals. Default 20 s. */
  readonly finishWithin?: Duration;
}

export interface TransformOptions extends HandlingOptions {
  /** The most records that are read for one transaction. Default `maxPollRecords`. */
  readonly size?: number;
}

/** A `Consumer`, as a producer knows it. */
export interface TransformSource<K, V> {
  records(): AsyncIterableIterator<ConsumerRecord<K, V>>;
  groupMetadata(): GroupMetadata;
}

export interface StatusOptions {
  /** How long a record, a fetch or the group may take. Default 60 s. */
  readonly stalledAfter?: Duration;
}

export interface ConsumerStatus {
  /** `idle` has nothing to do, and brokers say so; `stalled` cannot know, or does not get on; `stopped` has no run. */
  readonly state: 'joining' | 'idle' | 'working' | 'paused' | 'stalled' | 'stopping' | 'stopped';
  /** Neither `stalled` nor `stopped`. */
  readonly isHealthy: boolean;
  /** Why it is stalled, or which error has ended the last run. */
  readonly reason: string | undefined;
  /** Calls under way. */
  readonly running: number;
  /** The sum of those that are known. */
  readonly lag: number;
  readonly partitions: readonly PartitionStatus[];
}

export interface PartitionStatus extends TopicPartition {
  /** Of the oldest record that is not finished, or of the next to come. Undefined until it is known. */
  readonly offset: number | undefined;
  /** From `offset` to the end of what may be read, as of the last fetch. Undefined before the first. */
  readonly lag: number | undefined;
  readonly isPaused: boolean;
}
