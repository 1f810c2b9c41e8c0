import type { TimeSlicer } from '../../../base/time-slicer.ts';
import type { Env } from '../../../env/env.ts';
import { ErrorCode } from '../../../wire/kafka/errors.ts';
import type { CompressionName } from '../../../wire/kafka/records/batch.ts';
import type { ClusterImage } from '../../metadata/cluster-image.ts';
import type { GroupSettings } from '../../metadata/group-settings.ts';
import { randomUuid } from '../../metadata/uuid.ts';
import { coordinatorPartition } from '../coordinator-partition.ts';
import type { CoordinatorLog } from '../ports.ts';
import { CoordinatorRuntime } from '../runtime.ts';
import { COORDINATOR_GUARDS, type CoordinatorGuards } from '../safety-checks.ts';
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
  type SyncRequest,
  type SyncResult,
  syncError,
  type TopicPartitions,
} from './state/results.ts';

export interface GroupCoordinatorOptions {
  readonly env: Pick<Env, 'clock' | 'timers' | 'random' | 'log'>;
  /** Of loading, and of work on many groups. */
  readonly pace: TimeSlicer;
  readonly config: GroupConfig;
  readonly partitionLog: CoordinatorLog;
  /** As it is now, for a topic that may be made anew; else as the configuration says. */
  readonly offsetsTopicPartitions?: () => number;
  /** `offsets.topic.compression.codec` */
  readonly compression?: CompressionName;
  /** The cluster as this broker knows it now. */
  readonly image: () => ClusterImage;
  readonly settingsOf: (groupId: string) => GroupSettings;
  readonly shareStates: ShareStates;
  readonly guards?: CoordinatorGuards;
}

/**
 * The broker's group coordinator: finds the partition that keeps a group, and passes requests to its shard. Every
 * answer is a value with an error code; promises reject only for bugs. Authorization is the caller's.
 */
export class GroupCoordinator {
  /** Consumer groups of KIP-848, and share groups. */
  readonly epochs: ModernGroupCoordinator;
  private readonly config: GroupConfig;
  private readonly pace: TimeSlicer;
  private readonly runtime: CoordinatorRuntime<GroupRecord, GroupTimer, GroupShard>;
  private running = true;
  private readonly offsetsTopicPartitions: () => number;

  constructor(options: GroupCoordinatorOptions) {
    const { env, pace, config, partitionLog, offsetsTopicPartitions, compression } = options;
    const log = env.log.child({ part: 'group-coordinator', logger: 'kafka.coordinator.group' });
    const { image, settingsOf, guards = COORDINATOR_GUARDS } = options;
    const { clock, random } = env;
    const patterns = new Patterns(clock, pace);
    const targets = new Targets({ clock, image, patterns, assignors: config.assignors });
    const ids = { newMemberId: memberIds(random), newUuid: () => randomUuid(random) };
    const shard = { config, clock, log, image, settingsOf, patterns, targets, guards, ...ids };
    this.epochs = new ModernGroupCoordinator({
      ...shard,
      states: options.shareStates,
      check: (groupId) => this.check(groupId, 'named'),
      shardOf: (groupId) => this.shardOf(groupId),
      inOrder: (groupId, handler, refuse) => this.inOrder(groupId, handler, refuse),
    });
    this.config = config;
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

  /** The partition of `__consumer_offsets` that keeps the group. */
  partitionFor(groupId: string): number {
    return coordinatorPartition(groupId, this.offsetsTopicPartitions());
  }

  /** This broker leads the partition: resolves when its groups are loaded (or could not be). */
  elect(partition: number, leaderEpoch: number): Promise<void> {
    return this.runtime.elect(partition, leaderEpoch);
  }

  resign(partition: number, leaderEpoch: number | undefined): void {
    this.runtime.resign(partition, leaderEpoch);
  }

  highWatermarkAdvanced(partition: number, highWatermark: number): void {
    this.runtime.highWatermarkAdvanced(partition, highWatermark);
  }

  /** Resigns from all partitions; requests are answered COORDINATOR_NOT_AVAILABLE from now on. */
  close(): void {
    this.running = false;
    this.runtime.close();
  }

  /** The shard of a group that is served here, for checks from outside. */
  shardOf(groupId: string): GroupShard | undefined {
    return this.runtime.activeShard(this.partitionFor(groupId));
  }

  /** Those that are loaded, to be read only. */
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
      // While loading, the rebalance under way is lost. Told so, clients join again, without looking for the
      // coordinator first; the loading itself is not an error that older ones know here.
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

  /** An error code. While loading nobody's session ends, so that every heartbeat is fine. */
  heartbeat(request: HeartbeatRequest): Promise<number> {
    return new Promise((resolve) => {
      const refuse = (error: number): void =>
        resolve(error === ErrorCode.COORDINATOR_LOAD_IN_PROGRESS ? ErrorCode.NONE : error);
      const status = this.check(request.groupId, 'named');
      if (status !== ErrorCode.NONE) refuse(status);
      else {
        this.inOrder(
          request.groupId,
          (shard) => {
            resolve(shard.heartbeat(request));
            return undefined;
          },
          refuse,
        );
      }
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
    return new Promise((resolve) => {
      const refuse = (error: number): void => resolve(request.offsets.map(() => error));
      const status = this.check(request.groupId, 'any');
      if (status !== ErrorCode.NONE) {
        refuse(status);
        return;
      }
      this.forgetDeletedTopics(request.groupId);
      this.write(request.groupId, (shard) => shard.offsets.commit(request, resolve), refuse);
    });
  }

  /** As {@link commitOffsets}, in a producer's transaction. */
  commitInTransaction(request: OffsetCommit, transaction: InTransaction): Promise<OffsetCommitResult> {
    return new Promise((resolve) => {
      const refuse = (error: number): void => resolve(request.offsets.map(() => error));
      const status = this.check(request.groupId, 'named');
      if (status !== ErrorCode.NONE) {
        refuse(status);
        return;
      }
      this.forgetDeletedTopics(request.groupId);
      this.write(
        request.groupId,
        (shard) => shard.offsets.commitInTransaction(request, transaction, resolve),
        refuse,
      );
    });
  }

  /** A transaction that has committed offsets here has ended: they take effect, or never will. An error code. */
  endTransaction(partition: number, end: TransactionEnd): Promise<number> {
    return new Promise((resolve) => {
      const committed = (error: number): undefined => {
        resolve(error);
        return undefined;
      };
      this.runtime.write(partition, () => ({ records: [], end, committed }), resolve);
    });
  }

  /** Committed offsets of the partitions asked for; of all that have any with `topics` null. */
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

  /** One error per group, by id. A write for each, as each has a record for every offset that goes. */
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
    const error = this.check(groupId, 'any');
    const shard = this.shardOf(groupId);
    if (error === ErrorCode.NONE && shard !== undefined) return shard.describe(groupId);
    return { error, groupId, state: '', protocolType: '', protocol: '', members: [] };
  }

  /** The groups that are kept here and match both filters; an empty filter matches all. Case does not count. */
  list(states: readonly string[], types: readonly string[]): { error: number; groups: ListedGroup[] } {
    if (!this.running) return { error: ErrorCode.COORDINATOR_NOT_AVAILABLE, groups: [] };
    const wantedStates = new Set(states.map((state) => state.toLowerCase()));
    const wantedTypes = new Set(types.map((type) => type.toLowerCase()));
    const groups = this.runtime
      .activeShards()
      .flatMap((shard) => shard.list())
      .filter(({ state }) => wantedStates.size === 0 || wantedStates.has(state.toLowerCase()))
      .filter(({ groupType }) => wantedTypes.size === 0 || wantedTypes.has(groupType));
    const error = this.runtime.isLoading ? ErrorCode.COORDINATOR_LOAD_IN_PROGRESS : ErrorCode.NONE;
    return { error, groups };
  }

  /**
   * Topics have been deleted: their offsets go from every group that is kept here, also from those that are being loaded.
   * A consumer of a topic that is made anew would begin in the middle. Apache's `GroupMetadataManager` (3.9) leaves those.
   */
  partitionsDeleted(deleted: readonly TopicPartitions[]): void {
    this.runtime.writeEverywhere((shard) => shard.partitionsDeleted(deleted));
    const names = new Set(deleted.map(({ topic }) => topic));
    for (const shard of this.runtime.activeShards()) this.epochs.topicsDeleted(shard, names);
  }

  /** Before anybody sees or sets offsets of the group, where that has not been its turn yet. */
  private forgetDeletedTopics(groupId: string): void {
    if (this.shardOf(groupId)?.removal.mustForget(groupId) !== true) return;
    this.write(
      groupId,
      (shard) => shard.removal.forgetTopicsOf(groupId),
      () => undefined,
    );
  }

  /** Old clients keep offsets under an empty group id; groups with members must have a name. */
  private check(groupId: string, rule: 'named' | 'any'): number {
    if (rule === 'named' && groupId === '') return ErrorCode.INVALID_GROUP_ID;
    if (!this.running) return ErrorCode.COORDINATOR_NOT_AVAILABLE;
    return this.runtime.refusal(this.partitionFor(groupId));
  }

  /** As {@link write}, behind what is under way for the group. */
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
