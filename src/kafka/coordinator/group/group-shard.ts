import type { TimeSlicer } from '../../../base/time-slicer.ts';
import type { Clock } from '../../../env/clock.ts';
import type { Log } from '../../../env/log.ts';
import type { EventRecorder } from '../../../events/event.ts';
import { ErrorCode } from '../../../wire/kafka/errors.ts';
import type { ClusterImage } from '../../metadata/cluster-image.ts';
import type { GroupSettings } from '../../metadata/group-settings.ts';
import type { CoordinatorShard, RecordPosition, ShardContext } from '../shard.ts';
import type { TimerTable } from '../timer-table.ts';
import { Membership } from './classic/membership.ts';
import { Rebalancer } from './classic/rebalancer.ts';
import { ClassicMembers } from './modern/classic-members.ts';
import { ConsumerGroups } from './modern/consumer-groups.ts';
import { Conversions } from './modern/conversions.ts';
import { Draft } from './modern/draft.ts';
import { ModernMembers } from './modern/modern-members.ts';
import type { Patterns } from './modern/patterns.ts';
import { Refusal } from './modern/requests.ts';
import { ShareGroups } from './modern/share-groups.ts';
import type { Targets } from './modern/targets.ts';
import { OffsetRemoval } from './offset-removal.ts';
import { Offsets } from './offsets.ts';
import { modernWriteError } from './state/append-errors.ts';
import type { ClassicGroup } from './state/classic-group.ts';
import type { GroupConfig } from './state/group-config.ts';
import { NO_BYTES } from './state/group-member.ts';
import { GroupStore } from './state/group-store.ts';
import { GroupTable } from './state/group-table.ts';
import {
  type ClassicTimer,
  type DutyTimer,
  type GroupResult,
  type GroupTimer,
  memberTimerKey,
  type Sweep,
  timerKeyOf,
} from './state/group-timers.ts';
import type { ModernGroup } from './state/modern-group.ts';
import { RebalanceEvents } from './state/rebalance-events.ts';
import type { GroupRecord } from './state/records.ts';
import {
  type DescribedGroup,
  type HeartbeatRequest,
  type JoinRequest,
  type JoinResult,
  joinError,
  type LeaveResult,
  type LeavingMember,
  type ListedGroup,
  respondNow,
  type SyncRequest,
  type SyncResult,
  syncError,
  type TopicPartitions,
  UNKNOWN_MEMBER_ID,
} from './state/results.ts';
import { WriteGate } from './state/write-gate.ts';

const EXPIRY_TIMER = 'expire-offsets';
const FORGETTING = 'forget-topics';
const DISABLED_GROUPS = 'delete-disabled-groups';
const TIMER_RETRY_MS = 100;
/** KIP-848's name for groups that use JoinGroup and SyncGroup. */
const CLASSIC_GROUP_TYPE = 'classic';

export interface GroupShardOptions {
  readonly config: GroupConfig;
  readonly clock: Clock;
  readonly log: Log;
  readonly events: EventRecorder;
  readonly newMemberId: (prefix: string) => string;
  readonly newUuid: () => string;
  readonly image: () => ClusterImage;
  readonly settingsOf: (groupId: string) => GroupSettings;
  readonly patterns: Patterns;
  readonly targets: Targets;
}

/**
 * The groups of one partition of `__consumer_offsets`: their stored state and their live, in-memory state.
 */
export class GroupShard implements CoordinatorShard<GroupRecord, GroupTimer> {
  readonly store = new GroupStore();
  readonly offsets: Offsets;
  readonly removal: OffsetRemoval;
  readonly consumers: ConsumerGroups;
  readonly shares: ShareGroups;
  /** Serializes all operations that may change a group's membership. */
  readonly gate: WriteGate;
  private readonly members: ModernMembers;
  private readonly conversions: Conversions;
  private readonly classicMembers: ClassicMembers;
  private readonly log: Log;
  private readonly groups: GroupTable;
  private readonly membership: Membership;
  private readonly rebalancer: Rebalancer;
  readonly rebalances: RebalanceEvents;
  private readonly config: GroupConfig;
  private readonly clock: Clock;
  private readonly timers: TimerTable<GroupTimer>;
  private readonly pace: TimeSlicer;
  /** Names of the sweeps in progress. */
  private readonly sweeping = new Set<string>();

  constructor(options: GroupShardOptions, { timers, pace }: ShardContext<GroupTimer>) {
    const { config, clock, log, newMemberId } = options;
    this.config = config;
    this.clock = clock;
    this.timers = timers;
    this.pace = pace;
    this.log = log;
    const groups = new GroupTable(this.store, config.epochKinds);
    const gate = new WriteGate(clock, timers);
    const rebalances = new RebalanceEvents({ store: this.store, groups, ...options });
    const rebalancer = new Rebalancer({ config, clock, timers, log, store: this.store, rebalances });
    this.rebalances = rebalances;
    this.groups = groups;
    this.gate = gate;
    this.rebalancer = rebalancer;
    this.membership = new Membership({ config, clock, rebalancer, rebalances, newMemberId, log });
    const parts = { ...options, timers, pace, store: this.store, groups, gate, rebalancer, rebalances };
    this.removal = new OffsetRemoval(parts);
    this.offsets = new Offsets({ ...parts, membership: this.membership, removal: this.removal });
    this.members = new ModernMembers(parts);
    this.conversions = new Conversions(parts);
    const modernDependencies = { ...parts, members: this.members, conversions: this.conversions };
    this.consumers = new ConsumerGroups(modernDependencies);
    this.shares = new ShareGroups(modernDependencies);
    this.classicMembers = new ClassicMembers({ ...modernDependencies, consumers: this.consumers });
  }

  replay(record: GroupRecord, position: RecordPosition): void {
    this.store.replay(record, position);
  }

  replayEndTransaction(producerId: bigint, committed: boolean): void {
    this.store.replayEndTransaction(producerId, committed);
  }

  *loaded(): Generator<number, void> {
    yield* this.groups.load(this.clock.nowMs());
    for (const group of this.groups.all) {
      if (group.size > this.config.maxSize) {
        // The maximum was lowered. A rebalance lets members commit before some are rejected. No member has
        // rejoined yet, so `prepare` returns nothing to write.
        this.rebalancer.prepare(group, `${group.size} members exceed the maximum group size`, {
          cause: 'max-size',
        });
      }
      for (const member of group.members) this.rebalancer.touch(group, member);
      yield 1 + group.size;
    }
    for (const group of this.groups.modernGroups) {
      const { groupId, members } = group;
      this.rebalances.loaded(group);
      for (const memberId of members.keys()) this.members.watch(groupId, memberId);
      yield 1 + 4 * members.size;
    }
    this.setExpiry();
    if (this.removal.hasDisabledGroups) this.sweepSoon(DISABLED_GROUPS, this.removal.deleteDisabledGroups());
  }

  unloaded(): void {
    this.gate.close();
    for (const group of this.groups.all) {
      const { members } = group;
      group.transitionTo('Dead', this.clock.nowMs());
      for (const member of members) {
        group.respondToJoin(member, joinError(member.memberId, ErrorCode.NOT_COORDINATOR));
        group.respondToSync(member, syncError(ErrorCode.NOT_COORDINATOR));
      }
    }
  }

  timer(event: GroupTimer): GroupResult {
    if (event.type === 'expire-offsets') {
      this.setExpiry();
      return this.sweep(EXPIRY_TIMER, () => this.removal.expire());
    }
    if (event.type === 'sweep') return this.sweepOn(event.name, event.sweep);
    if (event.type === 'next-in-line') return this.gate.nextInLine(event.groupId);
    if (!this.gate.isOpen(event.groupId)) return this.postpone(event);
    if (event.type === 'duty') return this.dutyTimer(event);
    const group = this.groups.find(event.groupId);
    if (group === undefined || group.is('Dead')) return undefined;
    const result = this.groupTimer(group, event);
    this.groups.dropIfUnused(group);
    return result;
  }

  /** Delays a timer while the group has a write in flight, because that write may cancel it. */
  private postpone(event: ClassicTimer | DutyTimer): undefined {
    this.timers.set(timerKeyOf(event), this.clock.monotonicMs() + TIMER_RETRY_MS, event);
    return undefined;
  }

  private dutyTimer({ groupId, memberId, duty }: DutyTimer): GroupResult {
    const group = this.groups.findModernGroup(groupId);
    if (group?.members.has(memberId) !== true) return undefined;
    const draft = new Draft(group);
    const removal = { cause: 'member-timed-out', reason: `did not ${duty} in time` } as const;
    // If the write fails, the member's timeout restarts.
    const whenWritten = (result: unknown): void => {
      if (result instanceof Refusal)
        this.log.warn('could not write the removal of a member', {
          group: groupId,
          memberId,
          error: result.error,
        });
    };
    if (group.kind === 'consumer')
      return this.consumers.remove(draft, [memberId], removal, whenWritten, null);
    this.members.remove(draft, [memberId], removal);
    return this.members.write(draft, whenWritten, null);
  }

  private groupTimer(group: ClassicGroup, event: ClassicTimer): GroupResult {
    switch (event.type) {
      case 'session':
        return this.rebalancer.onSessionTimeout(group, event.memberId);
      case 'join':
        return this.rebalancer.completeJoin(group);
      case 'initial-join':
        return this.rebalancer.onInitialJoin(group, event.delayMs, event.remainingMs);
      case 'sync':
        return this.rebalancer.onSyncTimeout(group, event.generation);
    }
  }

  private setExpiry(): void {
    const deadlineMs = this.clock.monotonicMs() + this.config.offsetsRetentionCheckIntervalMs;
    this.timers.set(EXPIRY_TIMER, deadlineMs, { type: 'expire-offsets' });
  }

  /** Handles deleted topics. See {@link OffsetRemoval.partitionsDeleted}. */
  partitionsDeleted(deleted: readonly TopicPartitions[]): GroupResult {
    this.removal.partitionsDeleted(deleted);
    return this.sweep(FORGETTING, () => this.removal.forgetTopics());
  }

  /** See {@link OffsetRemoval.topicsDeletedAt}. */
  topicsDeletedAt(positions: ReadonlyMap<string, number>): GroupResult {
    if (positions.size === 0) return undefined;
    this.removal.topicsDeletedAt(positions);
    return this.sweep(FORGETTING, () => this.removal.forgetTopics());
  }

  /** Starts a sweep, unless one with that name is in progress. */
  private sweep(name: string, begin: () => Sweep): GroupResult {
    if (this.sweeping.has(name)) return undefined;
    this.sweeping.add(name);
    const sweep = begin();
    if (!this.pace.isSpent) return this.sweepOn(name, sweep);
    this.sweepSoon(name, sweep);
    return undefined;
  }

  private sweepSoon(name: string, sweep: Sweep): void {
    this.timers.set(`sweep/${name}`, this.clock.monotonicMs(), { type: 'sweep', name, sweep });
  }

  /** Runs the next portion of a sweep. The following one starts once its write has settled. */
  private sweepOn(name: string, sweep: Sweep): GroupResult {
    const { done, value: result } = sweep.next();
    if (done === true) {
      this.sweeping.delete(name);
      return result;
    }
    if (result === undefined) {
      this.sweepSoon(name, sweep);
      return undefined;
    }
    const settled = () => {
      result.settled?.();
      this.sweepSoon(name, sweep);
    };
    return { ...result, settled };
  }

  join(request: JoinRequest, respond: (result: JoinResult) => void): GroupResult {
    const modernGroup = this.groups.findModernGroup(request.groupId);
    if (modernGroup !== undefined) return this.joinModernGroup(modernGroup, request, respond);
    const known = this.groups.find(request.groupId);
    if (known === undefined && request.memberId !== UNKNOWN_MEMBER_ID)
      return respondNow(respond, joinError(request.memberId, ErrorCode.UNKNOWN_MEMBER_ID));
    const group = known ?? this.groups.obtain(request.groupId, this.clock.nowMs());
    const result = this.membership.join(group, request, respond);
    this.groups.dropIfUnused(group);
    return result;
  }

  /**
   * Handles JoinGroup for a modern group. An empty consumer group is replaced by a classic one, which keeps
   * its offsets.
   */
  private joinModernGroup(
    group: ModernGroup,
    request: JoinRequest,
    respond: (result: JoinResult) => void,
  ): GroupResult {
    if (group.kind === 'share')
      return respondNow(respond, joinError(UNKNOWN_MEMBER_ID, ErrorCode.INCONSISTENT_GROUP_PROTOCOL));
    if (!group.isEmpty) return this.classicMembers.join(group, request, respond);
    return this.gate.hold(group.groupId, {
      ...this.conversions.replaceWithClassic(group),
      committed: (error) =>
        error === ErrorCode.NONE
          ? this.join(request, respond)
          : respondNow(respond, joinError(request.memberId, modernWriteError(error))),
    });
  }

  /** The consumer group with this id, which also serves classic members. */
  private consumerGroup(groupId: string): ModernGroup | undefined {
    const group = this.groups.findModernGroup(groupId);
    return group?.kind === 'consumer' ? group : undefined;
  }

  sync(request: SyncRequest, respond: (result: SyncResult) => void): GroupResult {
    const consumers = this.consumerGroup(request.groupId);
    if (consumers !== undefined) return respondNow(respond, this.classicMembers.sync(consumers, request));
    const group = this.groups.find(request.groupId);
    if (group !== undefined) return this.membership.sync(group, request, respond);
    return respondNow(respond, syncError(ErrorCode.UNKNOWN_MEMBER_ID));
  }

  heartbeat(request: HeartbeatRequest): number {
    const consumers = this.consumerGroup(request.groupId);
    if (consumers !== undefined) return this.classicMembers.heartbeat(consumers, request);
    const group = this.groups.find(request.groupId);
    return group === undefined ? ErrorCode.UNKNOWN_MEMBER_ID : this.membership.heartbeat(group, request);
  }

  leave(
    groupId: string,
    leaving: readonly LeavingMember[],
    respond: (result: LeaveResult) => void,
  ): GroupResult {
    const consumers = this.consumerGroup(groupId);
    if (consumers !== undefined) return this.classicMembers.leave(consumers, leaving, respond);
    const group = this.groups.find(groupId);
    if (group === undefined) {
      const members = leaving.map(({ memberId, groupInstanceId }) => ({
        memberId,
        groupInstanceId,
        error: ErrorCode.UNKNOWN_MEMBER_ID,
      }));
      return respondNow(respond, { error: ErrorCode.NONE, members });
    }
    const result = this.membership.leave(group, leaving, respond);
    this.groups.dropIfUnused(group);
    return result;
  }

  describe(groupId: string): DescribedGroup {
    const isModern = this.groups.findModernGroup(groupId) !== undefined;
    const group = isModern ? undefined : this.groups.find(groupId);
    if (group === undefined) {
      const notFound = `Group ${groupId} ${isModern ? 'is not a classic group' : 'not found'}.`;
      return {
        error: ErrorCode.NONE,
        groupId,
        state: 'Dead',
        notFound,
        protocolType: '',
        protocol: '',
        members: [],
      };
    }
    const { protocolName } = group;
    // Only stable groups report metadata and assignments. Before that, they belong to no generation.
    const stable = group.is('Stable') && protocolName !== null;
    return {
      error: ErrorCode.NONE,
      groupId,
      state: group.state,
      protocolType: group.protocolType ?? '',
      protocol: stable ? protocolName : '',
      members: group.members.map((member) => ({
        memberId: member.memberId,
        groupInstanceId: member.groupInstanceId,
        clientId: member.clientId,
        clientHost: member.clientHost,
        metadata: stable ? member.metadataFor(protocolName) : NO_BYTES,
        assignment: stable ? member.assignment : NO_BYTES,
      })),
    };
  }

  list(): ListedGroup[] {
    const listed: ListedGroup[] = [];
    for (const { groupId, protocolType, state } of this.groups.all) {
      if (this.groups.findModernGroup(groupId) !== undefined) continue;
      listed.push({ groupId, protocolType: protocolType ?? '', state, groupType: CLASSIC_GROUP_TYPE });
    }
    for (const { groupId, kind, state } of this.modernGroups)
      listed.push({ groupId, protocolType: kind, state, groupType: kind });
    return listed;
  }

  get modernGroups(): ModernGroup[] {
    return this.groups.modernGroups;
  }

  /** Returns the group's committed state. */
  findModernGroup(groupId: string): ModernGroup | undefined {
    return this.groups.findModernGroup(groupId);
  }

  /** The time until the session of a classic group's member expires, for inspection. */
  msToExpiry(groupId: string, memberId: string): number | undefined {
    const deadlineMs = this.timers.deadlineOf(memberTimerKey('session', groupId, memberId));
    return deadlineMs === undefined ? undefined : Math.max(0, deadlineMs - this.clock.monotonicMs());
  }

  /** Returns a classic group's live state, for inspection. */
  find(groupId: string): ClassicGroup | undefined {
    return this.groups.find(groupId);
  }
}
