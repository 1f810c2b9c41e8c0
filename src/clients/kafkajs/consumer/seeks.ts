import type { TopicPartition } from '../../kafka/cluster/cluster-metadata.ts';
import type { AssignedPartition } from '../../kafka/consumer/state/assigned-partition.ts';
import type { Subscription } from '../../kafka/consumer/state/subscription.ts';
import { AssignerProtocol } from '../common/assigner-protocol.ts';
import { describeGroups } from '../common/describe-groups.ts';
import { EARLIEST_OFFSET } from '../types/constants.ts';
import type { ConsumerSettings } from './consumer-settings.ts';
import type { OffsetCommits } from './offset-commits.ts';

interface Seek extends TopicPartition {
  readonly offset: number;
  appliedTo?: AssignedPartition;
  /** The generation in which the group was asked for the partition's owner. */
  checkedIn?: number;
}

/** Calls of `seek`. kafkajs accepts them at any time, so each is kept until a rebalance cannot undo it. */
export class Seeks {
  private readonly settings: ConsumerSettings;
  private readonly subscription: Subscription;
  private readonly commits: OffsetCommits;
  /** By `topic-partition`. */
  private readonly pending = new Map<string, Seek>();

  constructor(settings: ConsumerSettings, subscription: Subscription, commits: OffsetCommits) {
    this.settings = settings;
    this.subscription = subscription;
    this.commits = commits;
  }

  add(topic: string, partition: number, offset: number): void {
    const seek = { topic, partition, offset };
    this.pending.set(`${topic}-${partition}`, seek);
    this.apply(seek);
  }

  /** Applies the pending seeks after an assignment. */
  applyAll(): void {
    for (const seek of this.pending.values()) this.apply(seek);
  }

  /** Forgets the seek once a batch from the new position is delivered. */
  delivered(partition: AssignedPartition): void {
    if (this.pending.size > 0) this.pending.delete(String(partition));
  }

  /** While the group is stable: forgets seeks that have taken effect, and those for the partitions of other members. */
  async prune(generationId: number, autoCommit: boolean): Promise<void> {
    const others: Seek[] = [];
    for (const [key, seek] of this.pending) {
      const { appliedTo: partition } = seek;
      if (partition !== undefined && !partition.gone) {
        if (partition.hasPosition && !(autoCommit && this.commits.isUncommitted(partition)))
          this.pending.delete(key);
      } else if (!this.settings.isCooperative) this.pending.delete(key);
      else if (seek.checkedIn !== generationId) {
        seek.checkedIn = generationId;
        others.push(seek);
      }
    }
    if (others.length === 0) return;
    // A cooperative member gets a partition one round after its owner has revoked it: in between it has no owner.
    const [group] = await describeGroups(this.settings.cluster, [this.settings.groupId]);
    const assignments = (group?.members ?? []).map(
      ({ memberAssignment }) => AssignerProtocol.MemberAssignment.decode(memberAssignment)?.assignment ?? {},
    );
    for (const seek of others) {
      const { topic, partition } = seek;
      const isUnowned =
        partition < this.settings.cluster.findTopicPartitionMetadata(topic).length &&
        !assignments.some((assignment) => assignment[topic]?.includes(partition));
      const key = `${topic}-${partition}`;
      if (!isUnowned && this.pending.get(key) === seek && seek.checkedIn === generationId)
        this.pending.delete(key);
    }
  }

  private apply(seek: Seek): void {
    const partition = this.subscription.find(seek);
    if (partition === undefined || partition === seek.appliedTo) return;
    seek.appliedTo = partition;
    delete seek.checkedIn;
    this.subscription.sought(seek);
    this.commits.sought(partition);
    if (seek.offset >= 0) partition.jump(seek.offset);
    else partition.reset(seek.offset === EARLIEST_OFFSET ? 'earliest' : 'latest');
  }
}
