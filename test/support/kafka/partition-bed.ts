import assert from 'node:assert/strict';
import { offsetOnly } from '../../../src/kafka/log/common/log-types.ts';
import type { UnifiedLog } from '../../../src/kafka/log/unified-log.ts';
import type { PartitionImage } from '../../../src/kafka/metadata/cluster-image.ts';
import type { LeaderAndIsrPartition } from '../../../src/kafka/metadata/controller-commands.ts';
import type { LeaderAndIsr } from '../../../src/kafka/metadata/model.ts';
import type { FollowerFetch } from '../../../src/kafka/replica/partition/follower-state.ts';
import type { IsrChange, IsrChangeOutcome } from '../../../src/kafka/replica/partition/isr-changes.ts';
import type { Leadership } from '../../../src/kafka/replica/partition/leadership.ts';
import { Partition, type PartitionListener } from '../../../src/kafka/replica/partition/partition.ts';
import type { PartitionContext } from '../../../src/kafka/replica/partition/partition-context.ts';
import { ReplicaCounts } from '../../../src/kafka/replica/partition/replica-counts.ts';
import type { ErrorCode } from '../../../src/wire/kafka/errors.ts';
import { testBatch } from './log-batches.ts';
import type { LogBed, RecordingEnv } from './log-bed.ts';
import { ME, state, TOPIC_ID } from './replica-bed.ts';

export const LAG_MS = 1000;

/** One partition on broker 1. The test plays the controller and the followers. */
export class PartitionBed {
  readonly env: RecordingEnv;
  readonly log: UnifiedLog;
  readonly partition: Partition;
  readonly counts: ReplicaCounts = new ReplicaCounts();
  /** The broker epochs of the other live brokers. */
  readonly live: Map<number, number> = new Map([
    [2, 20],
    [3, 30],
  ]);
  readonly submitted: { change: IsrChange; done: (outcome: IsrChangeOutcome) => void }[] = [];
  /** The calls of the partition's listener. */
  readonly notified: string[] = [];
  minIsr = 1;
  metadata: PartitionImage | undefined;
  /** Resolves when a truncation is checkpointed. */
  checkpoint: Promise<void> = Promise.resolve();

  constructor({ env, log }: Pick<LogBed, 'env' | 'log'>) {
    this.env = env;
    this.log = log;
    const context: PartitionContext = {
      ...env,
      brokerId: ME,
      counts: this.counts,
      isrChanges: { submit: (change, done) => this.submitted.push({ change, done }) },
      replicaLagTimeMaxMs: LAG_MS,
      brokerEpoch: () => 10,
      liveBrokerEpoch: (id) => this.live.get(id),
      metadataOf: () => this.metadata,
      durableLogStart: ({ logStartOffset }) => logStartOffset,
      minInsyncReplicas: () => this.minIsr,
    };
    const listener: PartitionListener = {
      highWatermarkMoved: () => this.notified.push('high watermark'),
      changed: () => undefined,
      lowWatermarkMoved: () => this.notified.push('low watermark'),
      stored: () => undefined,
      prepareTruncation: () => undefined,
      truncated: () => {
        this.notified.push('truncated');
        return this.checkpoint;
      },
    };
    this.partition = new Partition(context, listener, log.topicPartition, TOPIC_ID);
  }

  get leadership(): Leadership {
    assert.ok(this.partition.leadership !== undefined);
    return this.partition.leadership;
  }

  /** The ISRs that the leader has asked the controller for. */
  get proposed(): number[][] {
    return this.submitted.map(({ change }) => change.isr.map(({ brokerId }) => brokerId));
  }

  lead(isr: readonly number[], changes: Partial<LeaderAndIsrPartition> = {}): this {
    this.partition.makeLeader(state({ isr, replicas: [1, 2, 3], ...changes }), this.log);
    return this;
  }

  follow(): this {
    this.partition.makeFollower(state({ leader: 2, isr: [1, 2], replicas: [1, 2, 3] }), this.log);
    return this;
  }

  async produce(count: number): Promise<void> {
    this.partition.append(testBatch({ count }), 1, 'client');
    await this.log.writes.settled();
  }

  fetched(replicaId: number, offset: number, changes: Partial<FollowerFetch> = {}): ErrorCode {
    return this.partition.followerFetched(replicaId, {
      logEnd: offsetOnly(offset),
      logStartOffset: 0,
      atMs: this.env.clock.monotonicMs(),
      leaderEndOffset: this.log.logEndOffset,
      brokerEpoch: replicaId * 10,
      ...changes,
    });
  }

  /** Accepts the last ISR change. */
  grant(changes: Partial<LeaderAndIsr> = {}): void {
    this.submitted.at(-1)?.done({
      state: state({ isr: this.proposed.at(-1) ?? [], partitionEpoch: this.submitted.length, ...changes }),
    });
  }
}
