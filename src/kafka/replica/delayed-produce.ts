import type { Int64 } from '../../base/int64.ts';
import { ErrorCode } from '../../wire/kafka/errors.ts';
import type { TopicPartition } from '../../wire/kafka/topic-partition.ts';
import { isRefused, type Partition, type Refused } from './partition/partition.ts';
import type { DelayedOperation } from './purgatory.ts';
import type { RecordErrorDetail } from './validate-records.ts';

/** Charges the time spent on work to a client's quota. */
export interface WorkMeter {
  during<T>(work: () => T): T;
  /** Runs other clients' work without charging it to this one. */
  excluding(work: () => void): void;
}

export interface PartitionAppend {
  readonly meter?: WorkMeter | undefined;
  readonly topicPartition: TopicPartition;
  readonly records: Buffer;
  /** For the first records of a transaction; see {@link ReplicaManager.beginVerification}. */
  readonly verification?: symbol | undefined;
}

export interface PartitionAppended {
  readonly error: ErrorCode;
  /** An optional human-readable error message. */
  readonly message?: string;
  readonly recordErrors?: readonly RecordErrorDetail[];
  /** -1 when there is an error. */
  readonly baseOffset: number;
  /** The offset after the last record; -1 when there is an error. */
  readonly nextOffset: number;
  /** -1 unless the topic uses LogAppendTime. */
  readonly logAppendTimeMs: Int64;
  readonly logStartOffset: number;
}

/** Lets delayed operations look up this broker's partitions. */
export interface PartitionSource {
  lookup(topicPartition: TopicPartition): Partition | Refused;
}

export interface AppendParams {
  readonly acks: number;
  readonly timeoutMs: number;
  /** Another request follows in this turn, and can share the file writes of this one. */
  readonly isPipelined?: boolean;
  /** Called when all records are in the page cache or deferred by the journal, if the result still has to wait for a flush or for replicas. */
  readonly onStored?: (() => void) | undefined;
}

/**
 * Waits until the records of every partition are stored locally or, with acks=-1, on all in-sync replicas. It
 * keeps no reference to the records.
 */
export class DelayedProduce implements DelayedOperation {
  private readonly acks: number;
  readonly results: PartitionAppended[];
  onComplete: ((results: PartitionAppended[]) => void) | undefined;
  private onStored: (() => void) | undefined;
  private readonly source: PartitionSource;
  private readonly topicPartitions: readonly TopicPartition[];
  /** Indexes of the partitions that are still pending. */
  private readonly pending = new Set<number>();
  /** The records of the partitions before this index are in the page cache, or have failed. */
  private firstUnwritten = 0;

  constructor(
    source: PartitionSource,
    { acks, onStored }: AppendParams,
    topicPartitions: readonly TopicPartition[],
    results: PartitionAppended[],
  ) {
    this.source = source;
    this.acks = acks;
    this.onStored = onStored;
    this.topicPartitions = topicPartitions;
    this.results = results;
    for (let index = 0; index < results.length; index++) if (!this.tryOne(index)) this.pending.add(index);
  }

  get isComplete(): boolean {
    return this.pending.size === 0;
  }

  tryComplete(): boolean {
    for (const index of this.pending) if (this.tryOne(index)) this.pending.delete(index);
    return this.finishIfDone();
  }

  tryCompleteAt(index: number): boolean {
    if (this.pending.has(index) && this.tryOne(index)) this.pending.delete(index);
    return this.finishIfDone();
  }

  expire(): void {
    for (const index of this.pending) this.fail(index, ErrorCode.REQUEST_TIMED_OUT);
    this.pending.clear();
    this.finishIfDone();
  }

  private tryOne(index: number): boolean {
    const topicPartition = this.topicPartitions[index];
    const result = this.results[index];
    if (topicPartition === undefined || result?.error !== ErrorCode.NONE) return true;
    const partition = this.source.lookup(topicPartition);
    const { done, error } = isRefused(partition)
      ? { done: true, error: partition.error }
      : this.acks === -1
        ? partition.checkEnoughReplicas(result.nextOffset)
        : partition.checkStored(result.nextOffset);
    if (done && error !== ErrorCode.NONE) this.fail(index, error);
    return done;
  }

  private isWritten(index: number): boolean {
    const topicPartition = this.topicPartitions[index];
    const result = this.results[index];
    if (topicPartition === undefined || result === undefined || !this.pending.has(index)) return true;
    const partition = this.source.lookup(topicPartition);
    const log = isRefused(partition) ? undefined : partition.localLog;
    return log === undefined || log.writes.end.messageOffset >= result.nextOffset;
  }

  private reportIfStored(): void {
    const { onStored, results } = this;
    if (onStored === undefined) return;
    while (this.firstUnwritten < results.length && this.isWritten(this.firstUnwritten)) this.firstUnwritten++;
    if (this.firstUnwritten < results.length) return;
    this.onStored = undefined;
    onStored();
  }

  private fail(index: number, error: ErrorCode): void {
    const result = this.results[index];
    if (result !== undefined) this.results[index] = { ...result, error };
  }

  private finishIfDone(): boolean {
    if (!this.isComplete) {
      this.reportIfStored();
      return false;
    }
    const { onComplete } = this;
    this.onComplete = undefined;
    onComplete?.(this.results);
    return true;
  }
}
