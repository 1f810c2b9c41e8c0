import type { TimeSlicer } from '../../../base/time-slicer.ts';
import type { Env } from '../../../env/env.ts';
import type { EventRecorder } from '../../../events/event.ts';
import { coordinatorPartition } from '../../../wire/kafka/coordinator-partition.ts';
import { ErrorCode } from '../../../wire/kafka/errors.ts';
import type { CompressionName } from '../../../wire/kafka/records/batch.ts';
import type { ClusterImage } from '../../metadata/cluster-image.ts';
import type { GroupSettings } from '../../metadata/group-settings.ts';
import { randomUuid } from '../../metadata/uuid.ts';
import type { CoordinatorLog } from '../ports.ts';
import { CoordinatorRuntime } from '../runtime.ts';
import type { InTransaction, TransactionEnd } from '../shard.ts';
import type { ShareStates } from '../share/share-states.ts';
import { memberIds } from './classic/member-ids.ts';
import { groupCodec } from './group-codec.ts';
import { GroupShard } from './group-shard.ts';
import { Patterns } from './modern/patterns.ts';
import { Targets } from './modern/targets.ts';
import { ModernGroupCoordinator } from './modern-group-coordinator.ts';
import type { GroupConfig } from './state/group-config.ts';
import type { GroupResult, GroupTimer } from './state/group-timers.ts';
import type { GroupRecord } from './state/records.ts';
import {
  type DescribedGroup,
  type FetchingMember,
  type HeartbeatRequest,
  type JoinRequest,
  type JoinResult,
  joinError,
  type LeaveResult,
  type LeavingMember,
  type ListedGroup,
  type OffsetCommit,
  type OffsetCommitResult,
  type OffsetDeleteResult,
  type OffsetFetchResult,
  respondNow,
  type SyncRequest,
  type SyncResult,
  syncError,
  type TopicPartitions,
} from './state/results.ts';

export interface GroupCoordinatorOptions {
  readonly env: Pick<Env, 'clock' | 'timers' | 'random' | 'log'>;
  /** Time slicing for loading and for work on many groups. */
  readonly pace: TimeSlicer;
  readonly config: GroupConfig;
  readonly partitionLog: CoordinatorLog;
  /**
   * The current partition count, which changes if the topic is recreated. Defaults to the configured value.
   */
  readonly offsetsTopicPartitions?: () => number;
  /** `offsets.topic.compression.codec` */
  readonly compression?: CompressionName;
  /** This broker's current cluster metadata. */
  readonly image: () => ClusterImage;
  readonly settingsOf: (groupId: string) => GroupSettings;
  readonly shareStates: ShareStates;
  /** For each deleted topic, the log offset in the partition below which its commits are obsolete. */
  readonly deletionsIn?: (partition: number) => ReadonlyMap<string, number>;
  /** Receives rebalances and deletions of groups. */
  readonly events?: EventRecorder;
}

/**
 * The broker's group coordinator. Routes each request to the shard of the group's partition. Errors are
 * returned as error codes; promises reject only on bugs. The caller handles authorization.
 */
export class GroupCoordinator {
  /** Handles consumer groups (KIP-848) and share groups. */
  readonly epochs: ModernGroupCoordinator;
  private readonly config: GroupConfig;
  private readonly pace: TimeSlicer;
  private readonly runtime: CoordinatorRuntime<GroupRecord, GroupTimer, GroupShard>;
  private running = true;
  private readonly deletionsIn: (partition: number) => ReadonlyMap<string, number>;
  private readonly offsetsTopicPartitions: () => number;

  constructor(options: GroupCoordinatorOptions) {
    const { env, pace, config, partitionLog, offsetsTopicPartitions, compression } = options;
    const log = env.log.child({ part: 'group-coordinator', logger: 'kafka.coordinator.group' });
    const { image, settingsOf, events = { record: () => {} } } = options;
    const { clock, random } = env;
    const patterns = new Patterns(clock, pace);
    const targets = new Targets({ clock, image, patterns, assignors: config.assignors });
    const ids = { newMemberId: memberIds(random), newUuid: () => randomUuid(random) };
    const shard = { config, clock, log, events, image, settingsOf, patterns, targets, ...ids };
    this.epochs = new ModernGroupCoordinator({
      ...shard,
      states: options.shareStates,
      check: (groupId) => this.check(groupId, 'named'),
      shardOf: (groupId) => this.shardOf(groupId),
      inOrder: (groupId, handler, refuse) => this.inOrder(groupId, handler, refuse),
    });
    this.config = config;
    this.deletionsIn = options.deletionsIn ?? (() => new Map());
    this.offsetsTopicPartitions = offsetsTopicPartitions ?? (() => config.offsetsTopicPartitions);
    this.pace = pace;
    this.runtime = new CoordinatorRuntime({
      clock: env.clock,
      timers: env.timers,
      pace,
      log,
      partitionLog,
      codec: groupCodec,
      createShard: (context) => new GroupShard(shard, context),
      writeTimeoutMs: config.offsetsCommitTimeoutMs,
      loadBufferBytes: config.offsetsLoadBufferBytes,
      compression: compression ?? 'none',
    });
  }

  /** The partition of `__consumer_offsets` that stores the group. */
  partitionFor(groupId: string): number {
    return coordinatorPartition(groupId, this.offsetsTopicPartitions());
  }

  /** Called when this broker becomes the partition's leader. Resolves when loading has finished or failed. */
  elect(partition: number, leaderEpoch: number): Promise<void> {
    const isNew = this.runtime.refusal(partition) === ErrorCode.NOT_COORDINATOR;
    const loaded = this.runtime.elect(partition, leaderEpoch);
    if (isNew) this.applyDeletions(partition);
    return loaded;
  }

  /** Removes offsets that were committed before their topic was deleted, if this broker leads the partition. */
  applyDeletions(partition: number): void {
    this.runtime.writeOnceLoaded(partition, (shard) => shard.topicsDeletedAt(this.deletionsIn(partition)));
  }

  resign(partition: number, leaderEpoch: number | undefined): void {
    this.runtime.resign(partition, leaderEpoch);
  }

  highWatermarkAdvanced(partition: number, highWatermark: number): void {
    this.runtime.highWatermarkAdvanced(partition, highWatermark);
  }

  /** Resigns from all partitions. Later requests get COORDINATOR_NOT_AVAILABLE. */
  close(): void {
    this.running = false;
    this.runtime.close();
  }

  /** The group's shard, if it is active on this broker. */
  shardOf(groupId: string): GroupShard | undefined {
    return this.runtime.activeShard(this.partitionFor(groupId));
  }

  /** The active shards, read-only. */
  get shards(): GroupShard[] {
    return this.runtime.activeShards();
  }

  join(request: JoinRequest): Promise<JoinResult> {
    const { minSessionTimeoutMs, maxSessionTimeoutMs } = this.config;
    const { memberId, sessionTimeoutMs } = request;
    return new Promise((resolve) => {
      const refuse = (error: number): void => resolve(joinError(memberId, error));
      const status = this.check(request.groupId, 'named');
      if (status !== ErrorCode.NONE) refuse(status);
      else if (sessionTimeoutMs < minSessionTimeoutMs || sessionTimeoutMs > maxSessionTimeoutMs) {
        refuse(ErrorCode.INVALID_SESSION_TIMEOUT);
      } else this.inOrder(request.groupId, (shard) => shard.join(request, resolve), refuse);
    });
  }

  sync(request: SyncRequest): Promise<SyncResult> {
    return new Promise((resolve) => {
      // Loading loses the rebalance in progress. REBALANCE_IN_PROGRESS makes clients rejoin without
      // rediscovering the coordinator, and older clients do not expect the loading error here.
      const refuse = (error: number): void =>
        resolve(
          syncError(
            error === ErrorCode.COORDINATOR_LOAD_IN_PROGRESS ? ErrorCode.REBALANCE_IN_PROGRESS : error,
          ),
        );
      const status = this.check(request.groupId, 'named');
      if (status !== ErrorCode.NONE) refuse(status);
      else this.inOrder(request.groupId, (shard) => shard.sync(request, resolve), refuse);
    });
  }

  /** Returns an error code. Heartbeats succeed during loading, because no session can expire then. */
  heartbeat(request: HeartbeatRequest): Promise<number> {
    return new Promise((resolve) => {
      const refuse = (error: number): void =>
        resolve(error === ErrorCode.COORDINATOR_LOAD_IN_PROGRESS ? ErrorCode.NONE : error);
      const status = this.check(request.groupId, 'named');
      if (status !== ErrorCode.NONE) refuse(status);
      else this.inOrder(request.groupId, (shard) => respondNow(resolve, shard.heartbeat(request)), refuse);
    });
  }

  leave(groupId: string, members: readonly LeavingMember[]): Promise<LeaveResult> {
    return new Promise((resolve) => {
      const refuse = (error: number): void => resolve({ error, members: [] });
      const status = this.check(groupId, 'named');
      if (status !== ErrorCode.NONE) refuse(status);
      else this.inOrder(groupId, (shard) => shard.leave(groupId, members, resolve), refuse);
    });
  }

  commitOffsets(request: OffsetCommit): Promise<OffsetCommitResult> {
    return this.commit(request, undefined);
  }

  /** Like {@link commitOffsets}, within a producer's transaction. */
  commitInTransaction(request: OffsetCommit, transaction: InTransaction): Promise<OffsetCommitResult> {
    return this.commit(request, transaction);
  }

  private commit(request: OffsetCommit, transaction: InTransaction | undefined): Promise<OffsetCommitResult> {
    return new Promise((resolve) => {
      const refuse = (error: number): void => resolve(request.offsets.map(() => error));
      const status = this.check(request.groupId, transaction === undefined ? 'any' : 'named');
      if (status !== ErrorCode.NONE) {
        refuse(status);
        return;
      }
      this.forgetDeletedTopics(request.groupId);
      const commit = ({ offsets }: GroupShard): GroupResult =>
        transaction === undefined
          ? offsets.commit(request, resolve)
          : offsets.commitInTransaction(request, transaction, resolve);
      this.write(request.groupId, commit, refuse);
    });
  }

  /**
   * Writes a transaction marker, which applies or discards the transaction's offsets. Returns an error code.
   */
  endTransaction(partition: number, end: TransactionEnd): Promise<number> {
    return new Promise((resolve) => {
      const committed = (error: number): undefined => respondNow(resolve, error);
      this.runtime.write(partition, () => ({ records: [], end, committed }), resolve);
    });
  }

  /** Returns the committed offsets of the given partitions, or all of them if `topics` is null. */
  fetchOffsets(
    groupId: string,
    topics: readonly TopicPartitions[] | null,
    requireStable: boolean,
    member?: FetchingMember,
  ): OffsetFetchResult {
    const error = this.check(groupId, 'any');
    const shard = this.shardOf(groupId);
    if (error !== ErrorCode.NONE || shard === undefined) return { error, topics: [] };
    this.forgetDeletedTopics(groupId);
    return shard.offsets.fetch(groupId, topics, requireStable, member);
  }

  deleteOffsets(groupId: string, topics: readonly TopicPartitions[]): Promise<OffsetDeleteResult> {
    return new Promise((resolve) => {
      const refuse = (error: number): void => resolve({ error, topics: [] });
      const status = this.check(groupId, 'named');
      if (status !== ErrorCode.NONE) refuse(status);
      else this.inOrder(groupId, (shard) => shard.removal.deleteOffsets(groupId, topics, resolve), refuse);
    });
  }

  /** Returns an error code per group id. Uses one write per group, because each offset needs a tombstone. */
  async deleteGroups(groupIds: readonly string[]): Promise<Map<string, number>> {
    const deletions: Promise<[string, number]>[] = [];
    for (const groupId of new Set(groupIds)) {
      deletions.push(this.deleteGroup(groupId).then((error) => [groupId, error]));
      if (this.pace.isSpent) await this.pace.nextTurn();
    }
    return new Map(await Promise.all(deletions));
  }

  private deleteGroup(groupId: string): Promise<number> {
    if (this.shardOf(groupId)?.findModernGroup(groupId)?.kind === 'share')
      return this.epochs.shareOffsets.deleteGroup(groupId);
    return new Promise((resolve) => {
      const status = this.check(groupId, 'any');
      if (status !== ErrorCode.NONE) resolve(status);
      else this.inOrder(groupId, (shard) => shard.removal.deleteGroup(groupId, resolve), resolve);
    });
  }

  describe(groupId: string): DescribedGroup {
    const shard = this.shardOf(groupId);
    if (this.running && shard !== undefined) return shard.describe(groupId);
    const error = this.check(groupId, 'any');
    return { error, groupId, state: '', protocolType: '', protocol: '', members: [] };
  }

  /**
   * Lists this coordinator's groups that match both filters, case-insensitively. An empty filter matches all.
   */
  list(states: readonly string[], types: readonly string[]): { error: number; groups: ListedGroup[] } {
    if (!this.running) return { error: ErrorCode.COORDINATOR_NOT_AVAILABLE, groups: [] };
    const wantedStates = new Set(states.map((state) => state.toLowerCase()));
    const wantedTypes = new Set(types.map((type) => type.toLowerCase()));
    const groups: ListedGroup[] = [];
    for (const shard of this.runtime.activeShards()) {
      for (const group of shard.list()) {
        const hasState = states.length === 0 || wantedStates.has(group.state.toLowerCase());
        if (hasState && (types.length === 0 || wantedTypes.has(group.groupType))) groups.push(group);
      }
    }
    // Tools act on the absence of a group. Apache's coordinator (3.9) omits those that it could not load.
    if (this.runtime.hasFailedPartition) return { error: ErrorCode.NOT_COORDINATOR, groups };
    const error = this.runtime.isLoading ? ErrorCode.COORDINATOR_LOAD_IN_PROGRESS : ErrorCode.NONE;
    return { error, groups };
  }

  /**
   * Removes the offsets of deleted topics from every group, including groups that are still loading.
   * Otherwise a consumer of a recreated topic would start in the middle. Apache's `GroupMetadataManager`
   * (3.9) misses the loading ones.
   */
  partitionsDeleted(deleted: readonly TopicPartitions[]): void {
    this.runtime.writeEverywhere((shard) => shard.partitionsDeleted(deleted));
    const names = new Set(deleted.map(({ topic }) => topic));
    for (const shard of this.runtime.activeShards()) this.epochs.topicsDeleted(shard, names);
  }

  /**
   * Removes a group's offsets of deleted topics before a read or commit, if the sweep has not reached it yet.
   */
  private forgetDeletedTopics(groupId: string): void {
    if (this.shardOf(groupId)?.removal.mustForget(groupId) !== true) return;
    this.write(
      groupId,
      (shard) => shard.removal.forgetTopicsOf(groupId),
      () => undefined,
    );
  }

  /** Old clients store offsets under an empty group id, but groups with members need a name. */
  private check(groupId: string, rule: 'named' | 'any'): number {
    if (rule === 'named' && groupId === '') return ErrorCode.INVALID_GROUP_ID;
    if (!this.running) return ErrorCode.COORDINATOR_NOT_AVAILABLE;
    return this.runtime.refusal(this.partitionFor(groupId));
  }

  /** Like {@link write}, but queued behind the group's write in flight. */
  private inOrder(
    groupId: string,
    handler: (shard: GroupShard) => GroupResult,
    refuse: (error: number) => void,
  ): void {
    this.write(groupId, (shard) => shard.gate.admit(groupId, () => handler(shard), refuse), refuse);
  }

  private write(
    groupId: string,
    handler: (shard: GroupShard) => GroupResult,
    refuse: (error: number) => void,
  ): void {
    this.runtime.write(this.partitionFor(groupId), handler, refuse);
  }
}
