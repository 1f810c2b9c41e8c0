import { addInt64, type Int64 } from '../../../base/int64.ts';
import type { Clock } from '../../../env/clock.ts';
import { ErrorCode } from '../../../wire/kafka/errors.ts';
import { ZERO_UUID } from '../../../wire/kafka/schema/index.ts';
import type { ClusterImage } from '../../metadata/cluster-image.ts';
import type { InTransaction } from '../shard.ts';
import type { Membership } from './classic/membership.ts';
import type { Rebalancer } from './classic/rebalancer.ts';
import { checkModernCommit, checkModernFetch } from './modern/offset-rights.ts';
import type { OffsetRemoval } from './offset-removal.ts';
import { offsetWriteError } from './state/append-errors.ts';
import type { ClassicGroup } from './state/classic-group.ts';
import type { GroupConfig } from './state/group-config.ts';
import type { GroupStore, StoredOffset } from './state/group-store.ts';
import type { GroupTable } from './state/group-table.ts';
import type { GroupResult } from './state/group-timers.ts';
import type { OffsetRecord } from './state/records.ts';
import {
  type FetchedOffset,
  type FetchingMember,
  type OffsetCommit,
  type OffsetCommitResult,
  type OffsetFetchResult,
  type OffsetToCommit,
  respondNow,
  type TopicPartitions,
  UNKNOWN_MEMBER_ID,
} from './state/results.ts';

const NOT_COMMITTED = { offset: -1, leaderEpoch: -1, metadata: '' };

const LAST_TIMESTAMP = 2n ** 63n - 1n;

/**
 * Returns -1 if the broker's retention applies. The maximum retention never expires; in Kafka 3.9 it
 * overflows and expires immediately.
 */
function expiryOf(nowMs: number, retentionMs: Int64): Int64 {
  if (retentionMs === -1) return -1;
  const expiry = addInt64(nowMs, retentionMs);
  return retentionMs > 0 && expiry < 0 ? LAST_TIMESTAMP : expiry;
}

interface OffsetsDependencies {
  readonly config: GroupConfig;
  readonly clock: Clock;
  readonly store: GroupStore;
  readonly groups: GroupTable;
  readonly membership: Membership;
  readonly rebalancer: Rebalancer;
  readonly removal: Pick<OffsetRemoval, 'isForgotten'>;
  readonly image: () => ClusterImage;
}

/**
 * Handles OffsetCommit and OffsetFetch, like Kafka 3.9's `GroupMetadataManager`.
 *
 * Difference from Kafka: a commit that timed out still takes effect when the log commits it. Kafka ignores it
 * until a restart.
 */
export class Offsets {
  private readonly deps: OffsetsDependencies;

  constructor(deps: OffsetsDependencies) {
    this.deps = deps;
  }

  commit(request: OffsetCommit, respond: (result: OffsetCommitResult) => void): GroupResult {
    const refuse = (error: number): undefined => {
      respond(request.offsets.map(() => error));
      return undefined;
    };
    let group = this.deps.groups.find(request.groupId);
    if (group === undefined) {
      // Without a generation, the client only stores offsets here. With one, it belongs to a group that no
      // longer exists.
      if (request.generation >= 0 && this.deps.groups.findModernGroup(request.groupId) === undefined)
        return refuse(
          request.reportsMissingGroup ? ErrorCode.GROUP_ID_NOT_FOUND : ErrorCode.ILLEGAL_GENERATION,
        );
      group = this.deps.groups.obtain(request.groupId, this.deps.clock.nowMs());
    }
    const error = this.checkCommit(group, request, 'members');
    if (error !== ErrorCode.NONE) {
      this.deps.groups.dropIfUnused(group);
      return refuse(error);
    }
    // Commits are allowed while a rebalance waits for members, because they learn of it only by heartbeat.
    // Once all have rejoined, they know of the rebalance.
    if (group.is('CompletingRebalance')) return refuse(ErrorCode.REBALANCE_IN_PROGRESS);
    if (group.is('Stable', 'PreparingRebalance'))
      this.deps.rebalancer.touch(group, group.get(request.memberId));
    return this.writeOffsets(group, request, respond);
  }

  /**
   * Like {@link Offsets.commit}, but the offsets take effect when the producer's transaction commits.
   * Membership is checked only if the request claims it.
   */
  commitInTransaction(
    request: OffsetCommit,
    transaction: InTransaction,
    respond: (result: OffsetCommitResult) => void,
  ): GroupResult {
    const group = this.deps.groups.obtain(request.groupId, this.deps.clock.nowMs());
    const error = this.checkCommit(group, request, 'anybody');
    if (error === ErrorCode.NONE) {
      const result = this.writeOffsets(group, request, respond);
      return result === undefined ? undefined : { transaction, ...result };
    }
    this.deps.groups.dropIfUnused(group);
    respond(request.offsets.map(() => error));
    return undefined;
  }

  private checkMember(group: ClassicGroup, { generation, memberId, groupInstanceId }: OffsetCommit): number {
    const error = this.deps.membership.checkMember(group, memberId, groupInstanceId);
    if (error !== ErrorCode.NONE) return error;
    return generation === group.generation ? ErrorCode.NONE : ErrorCode.ILLEGAL_GENERATION;
  }

  /**
   * `who` may commit for a group that has members. `anybody` is for old producers, which send no member
   * identity.
   */
  private checkCommit(group: ClassicGroup, request: OffsetCommit, who: 'members' | 'anybody'): number {
    if (group.is('Dead')) return ErrorCode.COORDINATOR_NOT_AVAILABLE;
    const modernGroup = this.deps.groups.findModernGroup(group.groupId);
    if (modernGroup !== undefined)
      return checkModernCommit(modernGroup, request, who === 'anybody', this.deps.image());
    const { generation, memberId, groupInstanceId } = request;
    if (generation < 0 && group.is('Empty')) return ErrorCode.NONE;
    if (generation < 0 && memberId === UNKNOWN_MEMBER_ID && groupInstanceId === null) {
      return who === 'anybody' ? ErrorCode.NONE : ErrorCode.UNKNOWN_MEMBER_ID;
    }
    return this.checkMember(group, request);
  }

  private writeOffsets(
    group: ClassicGroup,
    request: OffsetCommit,
    respond: (result: OffsetCommitResult) => void,
  ): GroupResult {
    const fits = ({ metadata }: OffsetToCommit): boolean =>
      metadata === null || metadata.length <= this.deps.config.offsetMetadataMaxBytes;
    const respondWith = (error: number): void =>
      respond(request.offsets.map((each) => (fits(each) ? error : ErrorCode.OFFSET_METADATA_TOO_LARGE)));
    const offsets = request.offsets.every(fits) ? request.offsets : request.offsets.filter(fits);
    if (offsets.length === 0) {
      this.deps.groups.dropIfUnused(group);
      return respondNow(respondWith, ErrorCode.NONE);
    }
    const nowMs = this.deps.clock.nowMs();
    const records = offsets.map((each) => this.commitRecord(request, each, nowMs));
    group.commitsInFlight.add(records);
    return {
      records,
      committed: (error) => respondNow(respondWith, offsetWriteError(error)),
      settled: () => {
        group.commitsInFlight.delete(records);
        this.deps.groups.dropIfUnused(group);
      },
    };
  }

  private commitRecord(request: OffsetCommit, each: OffsetToCommit, nowMs: number): OffsetRecord {
    return {
      type: 'offset',
      group: request.groupId,
      topic: each.topic,
      partition: each.partition,
      value: {
        offset: each.offset,
        leaderEpoch: each.leaderEpoch,
        metadata: each.metadata ?? '',
        commitTimestampMs: each.commitTimestampMs === -1 ? nowMs : each.commitTimestampMs,
        expireTimestampMs: expiryOf(nowMs, request.retentionMs),
        topicId: this.topicIdOf(each.topic),
      },
    };
  }

  /**
   * Returns the committed offsets of the given partitions, or of all. With `requireStable`, a partition with
   * an open transaction or a commit in flight gets UNSTABLE_OFFSET_COMMIT.
   */
  fetch(
    groupId: string,
    requested: readonly TopicPartitions[] | null,
    requireStable: boolean,
    member: FetchingMember | undefined,
  ): OffsetFetchResult {
    const modernGroup = this.deps.groups.findModernGroup(groupId);
    const error = modernGroup?.kind === 'consumer' ? checkModernFetch(modernGroup, member) : ErrorCode.NONE;
    if (error !== ErrorCode.NONE) return { error, topics: [] };
    const found = this.deps.groups.find(groupId);
    const group = found?.is('Dead') ? undefined : found;
    const topics = requested ?? (group === undefined ? [] : this.topicsOf(group));
    return {
      error: ErrorCode.NONE,
      topics: topics.map(({ topic, partitions }) => ({
        topic,
        partitions: partitions.map((partition) => this.fetchOne(group, topic, partition, requireStable)),
      })),
    };
  }

  /** The partitions for which the group has committed offsets. */
  private topicsOf(group: ClassicGroup): TopicPartitions[] {
    const topics: TopicPartitions[] = [];
    for (const [topic, offsets] of this.deps.store.offsets(group.groupId)) {
      const partitions = [...offsets.keys()].filter(
        (each) => this.committed(group, topic, each) !== undefined,
      );
      if (partitions.length > 0) topics.push({ topic, partitions });
    }
    return topics;
  }

  private fetchOne(
    group: ClassicGroup | undefined,
    topic: string,
    partition: number,
    requireStable: boolean,
  ): FetchedOffset {
    if (group === undefined) return { partition, error: ErrorCode.NONE, ...NOT_COMMITTED };
    if (requireStable && this.deps.groups.isUnstable(group, topic, partition)) {
      return { partition, error: ErrorCode.UNSTABLE_OFFSET_COMMIT, ...NOT_COMMITTED };
    }
    const { offset, leaderEpoch, metadata } = this.committed(group, topic, partition) ?? NOT_COMMITTED;
    return { partition, error: ErrorCode.NONE, offset, leaderEpoch, metadata };
  }

  private committed(group: ClassicGroup, topic: string, partition: number): StoredOffset | undefined {
    const offset = this.deps.store.offset(group.groupId, topic, partition);
    if (offset === undefined || this.deps.removal.isForgotten(offset)) return undefined;
    // The topic was recreated, and no coordinator saw its deletion.
    const isObsolete =
      offset.topicId !== undefined && offset.topicId !== (this.topicIdOf(topic) ?? offset.topicId);
    return isObsolete ? undefined : offset;
  }

  private topicIdOf(topic: string): string | undefined {
    const id = this.deps.image().topic(topic)?.id;
    return id === ZERO_UUID ? undefined : id;
  }
}
