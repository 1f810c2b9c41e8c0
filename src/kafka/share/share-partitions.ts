import { ErrorCode } from '../../wire/kafka/errors.ts';
import type { SharePartitionId } from '../coordinator/share/share-states.ts';
import type { MetadataCache } from '../metadata/metadata-cache.ts';
import { isRefused, type Partition } from '../replica/partition/partition.ts';
import type { ReplicaManager } from '../replica/replica-manager.ts';
import { type AcknowledgementBatch, type Problem, problem } from './acknowledgements.ts';
import { type ShareContext, type ShareOwner, SharePartition } from './share-partition.ts';

export interface SharePartitionsDependencies extends ShareContext {
  readonly metadata: Pick<MetadataCache, 'image'>;
  readonly replicas: Pick<ReplicaManager, 'lookup' | 'listen'>;
  /** Whether a member of the group has a session with this broker. */
  readonly isInUse: (groupId: string) => boolean;
}

export function partitionIdText({ topicId, partition }: SharePartitionId): string {
  return `${topicId}:${partition}`;
}

/** Each fetch loads a failed share partition again, so its failures are logged at most this often. */
const LOG_INTERVAL_MS = 10_000;

/**
 * The share partitions loaded on this broker: partitions that it leads, for groups that have sessions with
 * it.
 */
export class SharePartitions {
  private readonly deps: SharePartitionsDependencies;
  private readonly byGroup = new Map<string, Map<string, SharePartition>>();
  private readonly byReplica = new Map<Partition, Set<SharePartition>>();
  private readonly stopListening: () => void;
  private loggedAtMs = Number.NEGATIVE_INFINITY;
  private readonly owner: ShareOwner = {
    idle: (partition) => {
      if (!this.deps.isInUse(partition.key.groupId)) partition.close();
    },
    closed: (partition) => {
      const { key, replica, failure } = partition;
      if (failure?.errorCode === ErrorCode.UNKNOWN_SERVER_ERROR) this.logFailure(partition, failure);
      const [ofGroup, ofReplica] = [this.byGroup.get(key.groupId), this.byReplica.get(replica)];
      ofGroup?.delete(partitionIdText(key));
      ofReplica?.delete(partition);
      if (ofGroup?.size === 0) this.byGroup.delete(key.groupId);
      if (ofReplica?.size === 0) this.byReplica.delete(replica);
    },
  };

  constructor(deps: SharePartitionsDependencies) {
    this.deps = deps;
    const resign = (replica: Partition) => {
      for (const partition of this.byReplica.get(replica) ?? []) {
        partition.close(problem(ErrorCode.NOT_LEADER_OR_FOLLOWER));
      }
    };
    this.stopListening = deps.replicas.listen({
      becameLeader: (replica) => {
        // Another broker may have been leader in between without this broker noticing.
        for (const partition of this.byReplica.get(replica) ?? []) partition.doubt();
      },
      becameFollower: resign,
      resigned: resign,
      highWatermarkAdvanced: (replica) => {
        const partitions = this.byReplica.get(replica);
        if (partitions !== undefined) for (const partition of partitions) partition.wake();
      },
    });
  }

  /** Returns the loaded share partition, or a new one that has yet to load. */
  open(groupId: string, id: SharePartitionId): SharePartition | Problem {
    const replica = this.ledReplica(id);
    if ('errorCode' in replica) return replica;
    const known = this.find(groupId, id);
    if (known !== undefined) return known;
    const key = { groupId, topicId: id.topicId, partition: id.partition };
    const partition = new SharePartition(this.deps, key, replica, this.owner);
    this.byGroup.set(groupId, (this.byGroup.get(groupId) ?? new Map()).set(partitionIdText(id), partition));
    this.byReplica.set(replica, (this.byReplica.get(replica) ?? new Set()).add(partition));
    return partition;
  }

  /**
   * Rechecks the state when a member starts fetching a partition. Offsets are altered or deleted only while a
   * group is empty, so this is when such a change must be noticed. SharePartitionManager (4.3) keeps its
   * cached state until all of the group's connections close.
   */
  joined(groupId: string, id: SharePartitionId): void {
    this.find(groupId, id)?.doubt();
  }

  /** Releases a member's acquired records when its session ends. */
  left(groupId: string, memberId: string): void {
    for (const partition of this.byGroup.get(groupId)?.values() ?? []) {
      partition.releaseAllOf(memberId);
      if (partition.isIdle) this.owner.idle(partition);
    }
  }

  acknowledge(
    { groupId, memberId }: { readonly groupId: string; readonly memberId: string },
    id: SharePartitionId,
    batches: readonly AcknowledgementBatch[],
  ): Problem | Promise<Problem> {
    const replica = this.ledReplica(id);
    if ('errorCode' in replica) return replica;
    return (
      this.find(groupId, id)?.acknowledge(memberId, batches) ??
      problem(
        ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
        'The group has not fetched from this partition on this broker.',
      )
    );
  }

  /** Returns an error if this broker's metadata does not have the partition. */
  absenceOf({ topicId, partition }: SharePartitionId): Problem | undefined {
    const topic = this.deps.metadata.image.topicById(topicId);
    if (topic === undefined) return problem(ErrorCode.UNKNOWN_TOPIC_ID);
    return topic.partitions.has(partition) ? undefined : problem(ErrorCode.UNKNOWN_TOPIC_OR_PARTITION);
  }

  close(): void {
    this.stopListening();
    for (const partitions of this.byReplica.values()) {
      for (const partition of partitions) partition.close(problem(ErrorCode.NOT_LEADER_OR_FOLLOWER));
    }
  }

  /** Missing state is not initialized again: an operator may have deleted the offsets, and `latest` would skip records. */
  private logFailure({ key }: SharePartition, { errorMessage }: Problem): void {
    const { env, metadata } = this.deps;
    const nowMs = env.clock.monotonicMs();
    if (nowMs - this.loggedAtMs < LOG_INTERVAL_MS) return;
    this.loggedAtMs = nowMs;
    env.log.warn(
      'a share group cannot read a partition. If its state is missing, stop its members and reset its offsets: ' +
        'it then skips the records before the new offsets, and gets all later ones, even those that it has acknowledged',
      { ...key, topic: metadata.image.topicById(key.topicId)?.name, reason: errorMessage },
    );
  }

  private find(groupId: string, id: SharePartitionId): SharePartition | undefined {
    return this.byGroup.get(groupId)?.get(partitionIdText(id));
  }

  private ledReplica({ topicId, partition }: SharePartitionId): Partition | Problem {
    const topic = this.deps.metadata.image.topicById(topicId)?.name;
    if (topic === undefined) return problem(ErrorCode.UNKNOWN_TOPIC_ID);
    const replica = this.deps.replicas.lookup({ topic, partition });
    if (isRefused(replica)) return problem(replica.error);
    if (!replica.isOfTopic(topicId)) return problem(ErrorCode.INCONSISTENT_TOPIC_ID);
    const log = replica.logFor(-1, true);
    return isRefused(log) ? problem(log.error) : replica;
  }
}
