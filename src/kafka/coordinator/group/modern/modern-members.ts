import { isDeepStrictEqual } from 'node:util';
import { getOrPut } from '../../../../base/collections.ts';
import type { Clock } from '../../../../env/clock.ts';
import type { Log } from '../../../../env/log.ts';
import { ErrorCode } from '../../../../wire/kafka/errors.ts';
import type { ClusterImage } from '../../../metadata/cluster-image.ts';
import type { GroupSettings } from '../../../metadata/group-settings.ts';
import type { TimerTable } from '../../timer-table.ts';
import { modernWriteError } from '../state/append-errors.ts';
import type { GroupTable } from '../state/group-table.ts';
import { type Duty, type GroupResult, type GroupTimer, memberTimerKey } from '../state/group-timers.ts';
import type { ModernGroup } from '../state/modern-group.ts';
import type { MemberProfile } from '../state/modern-records.ts';
import {
  areSamePartitions,
  eachPartition,
  type HeldPartitions,
  hasPartition,
  listPartitions,
  type Partitions,
} from '../state/partitions.ts';
import { areSameNames, NO_PROFILE } from '../state/profile.ts';
import type { RebalanceEvents, RebalanceTrigger } from '../state/rebalance-events.ts';
import type { WriteGate } from '../state/write-gate.ts';
import type { Draft } from './draft.ts';
import { reconcile } from './reconcile.ts';
import { type HeartbeatResult, JOIN_EPOCH, Refusal, type Respond } from './requests.ts';
import type { PatternResolver, Targets } from './targets.ts';

/** What a heartbeat reports about the member's current assignment. */
interface MemberReport {
  readonly memberEpoch: number;
  /** Null when unchanged, and in share groups. */
  readonly owned: Partitions | null;
  /** A full heartbeat gets the assignment, changed or not. */
  readonly isFull: boolean;
}

/**
 * Decides which heartbeat responses to one member carry its assignment. Apache 4.3's `GroupMetadataManager` sends each assignment
 * once. librdkafka times a heartbeat out after one interval and sends no full heartbeat afterwards, so with a short interval it
 * would miss assignments. Here an unacknowledged assignment is resent once per interval.
 *
 * Kept in memory only: clients send a full heartbeat to a new coordinator.
 */
class AssignmentDelivery {
  /** The assignment that the member is known to have; undefined when it has another one. */
  private acknowledged: HeldPartitions | undefined;
  private sentAtMs = Number.NEGATIVE_INFINITY;

  constructor(assigned: HeldPartitions) {
    this.acknowledged = assigned;
  }

  /** Records a heartbeat. True when its response has to carry the assignment. */
  onHeartbeat(
    draft: Draft,
    memberId: string,
    report: MemberReport,
    nowMs: number,
    intervalMs: number,
  ): boolean {
    const { memberEpoch, owned, isFull } = report;
    const before = draft.base.progressOf(memberId);
    const { assigned } = draft.group.progressOf(memberId);
    // Members of share groups report no partitions: only an old epoch shows that a response was lost.
    const isShare = draft.group.kind === 'share';
    if (owned !== null) this.acknowledged = areSamePartitions(owned, assigned) ? assigned : undefined;
    else if (memberEpoch !== JOIN_EPOCH && memberEpoch !== before.epoch) this.acknowledged = undefined;
    const isAcknowledged = this.acknowledged !== undefined && areSamePartitions(this.acknowledged, assigned);
    const isOverdue = !isAcknowledged && nowMs - this.sentAtMs >= intervalMs;
    if (!isFull && !isOverdue && areSamePartitions(assigned, before.assigned)) return false;
    this.sentAtMs = nowMs;
    if (isShare) this.acknowledged = assigned;
    return true;
  }
}

/** Why members are removed. `reason` is for the log. */
export interface Removal extends Omit<RebalanceTrigger, 'memberId'> {
  readonly reason: string;
}

export const LEFT: Removal = { cause: 'member-left', reason: 'left' };

interface HeartbeatDetails {
  readonly owned: Partitions | null;
  readonly sight: PatternResolver['sight'] | undefined;
  readonly clientReason?: RebalanceTrigger['clientReason'];
}

const DUTIES: readonly Duty[] = ['heartbeat', 'revoke', 'rejoin', 'resync'];

/**
 * Minimum timeout, so that a client's timeout of 0 cannot cause a busy loop when the removal fails to be
 * written.
 */
const MIN_TIMEOUT_MS = 1000;

interface ModernMembersDependencies {
  readonly clock: Clock;
  readonly log: Log;
  readonly timers: TimerTable<GroupTimer>;
  readonly groups: GroupTable;
  readonly gate: WriteGate;
  readonly targets: Targets;
  readonly rebalances: RebalanceEvents;
  readonly image: () => ClusterImage;
  readonly settingsOf: (groupId: string) => GroupSettings;
}

export function unknownMember({ groupId }: ModernGroup, memberId: string): Refusal {
  return new Refusal(ErrorCode.UNKNOWN_MEMBER_ID, `Member ${memberId} is not in group ${groupId}.`);
}

export function checkCapacity(group: ModernGroup, memberId: string, maxSize: number): Refusal | undefined {
  if (group.members.size < maxSize || group.members.has(memberId)) return undefined;
  const message = `The group has ${maxSize} members, as many as group.${group.kind}.max.size allows.`;
  return new Refusal(ErrorCode.GROUP_MAX_SIZE_REACHED, message);
}

/**
 * Validates a member's epoch. The previous epoch is accepted, in case the response with the new one was lost,
 * if all of the `owned` partitions are still assigned to the member.
 */
export function checkEpoch(
  group: ModernGroup,
  memberId: string,
  received: number,
  owned: Partitions | null,
): Refusal | undefined {
  const { epoch, previousEpoch, assigned } = group.progressOf(memberId);
  if (received === JOIN_EPOCH || received === epoch) return undefined;
  const isOneBehind = received < epoch && received === previousEpoch;
  if (
    isOneBehind &&
    owned !== null &&
    [...eachPartition(owned)].every((each) => hasPartition(assigned, ...each))
  )
    return undefined;
  const message = `The member's epoch is ${epoch}, not ${received}: it has to give up its partitions and join again.`;
  return new Refusal(ErrorCode.FENCED_MEMBER_EPOCH, message);
}

/** Writes the member's metadata if it changed. Returns true if its subscription changed. */
function updateProfile(draft: Draft, memberId: string, profile: MemberProfile): boolean {
  const known = draft.group.members.get(memberId);
  if (isDeepStrictEqual(known, profile)) return false;
  draft.write({ type: 'profile', memberId, value: profile });
  const { topicNames, pattern } = known ?? NO_PROFILE;
  return pattern !== profile.pattern || !areSameNames(topicNames, profile.topicNames);
}

/** Member handling shared by consumer groups and share groups: heartbeats, removal and timeouts. */
export class ModernMembers {
  private readonly deps: ModernMembersDependencies;
  /** By the key of the member's heartbeat timer. */
  private readonly deliveries = new Map<string, AssignmentDelivery>();

  constructor(deps: ModernMembersDependencies) {
    this.deps = deps;
  }

  /**
   * Applies a heartbeat: updates the member's metadata, the group epoch and the targets, then reconciles the
   * member.
   */
  applyHeartbeat(
    draft: Draft,
    memberId: string,
    profile: MemberProfile,
    { owned, sight, clientReason }: HeartbeatDetails,
  ): void {
    const { targets, gate, image } = this.deps;
    const { epoch } = draft.group;
    const known = draft.group.members.get(memberId);
    const hasSubscriptionChanged = updateProfile(draft, memberId, profile);
    targets.advance(draft, hasSubscriptionChanged, sight && { pattern: profile.pattern, sight });
    if (draft.group.epoch > epoch) {
      if (known === undefined) draft.trigger = { cause: 'member-joined', memberId, clientReason };
      else if (hasSubscriptionChanged || known.assignor !== profile.assignor)
        draft.trigger = { cause: 'subscription-changed', memberId, clientReason };
      else draft.trigger = { cause: 'partitions-changed' };
    }
    targets.assign(draft, gate.hasWaiting(draft.group.groupId));
    reconcile(draft, { memberId, image: image(), owned, hasSubscriptionChanged });
  }

  /** Writes what a heartbeat has changed, and responds to it. */
  respondToHeartbeat(
    draft: Draft,
    memberId: string,
    report: MemberReport,
    respond: Respond<HeartbeatResult>,
  ): GroupResult {
    const { kind, groupId } = draft.group;
    const { epoch, assigned } = draft.group.progressOf(memberId);
    const settings = this.deps.settingsOf(groupId);
    const heartbeatIntervalMs =
      kind === 'share' ? settings.shareHeartbeatIntervalMs : settings.consumerHeartbeatIntervalMs;
    const delivery = getOrPut(
      this.deliveries,
      memberTimerKey('heartbeat', groupId, memberId),
      () => new AssignmentDelivery(draft.base.progressOf(memberId).assigned),
    );
    const nowMs = this.deps.clock.monotonicMs();
    const hasAssignment = delivery.onHeartbeat(draft, memberId, report, nowMs, heartbeatIntervalMs);
    this.touch(draft.base, memberId);
    return this.write(draft, respond, {
      memberId,
      memberEpoch: epoch,
      heartbeatIntervalMs,
      assignment: hasAssignment ? listPartitions(assigned) : null,
    });
  }

  remove(draft: Draft, memberIds: readonly string[], { reason, cause, clientReason }: Removal): void {
    draft.trigger = { cause, memberId: memberIds[0], clientReason };
    for (const memberId of memberIds) {
      this.deps.log.info('removing member', { group: draft.group.groupId, memberId, reason });
      draft.removeMember(memberId);
    }
    this.deps.targets.advance(draft, true);
    const { isEmpty, assignmentEpoch } = draft.group;
    // Offset retention counts from this time.
    if (isEmpty) {
      draft.write({
        type: 'target-epoch',
        value: { epoch: assignmentEpoch, timestampMs: this.deps.clock.nowMs() },
      });
    }
  }

  /**
   * Writes the draft and responds with `result` once it is committed. `concerned` lists further members whose
   * timers may change.
   */
  write<T>(draft: Draft, respond: Respond<T>, result: T, concerned: readonly string[] = []): GroupResult {
    const { groupId } = draft.group;
    const named = draft.records.flatMap((each) =>
      each.type === 'profile' || each.type === 'progress' ? [each.memberId] : [],
    );
    const recordEvents = this.eventsOf(draft);
    let isLate = false;
    return this.deps.gate.hold(groupId, {
      records: draft.records,
      settled: () => {
        draft.whenSettled?.();
        const group = this.deps.groups.findModernGroup(groupId);
        if (group !== undefined) recordEvents(group);
        for (const each of draft.records) {
          // Each reconciliation step gets a fresh timeout.
          if (each.type === 'progress' && group?.progressOf(each.memberId) === each.value)
            this.release(groupId, each.memberId, 'revoke');
        }
        // All requests were rejected while the write was overdue, so restart every member's timeouts.
        const all = isLate ? [...(group?.members.keys() ?? [])] : [];
        for (const memberId of all) for (const duty of DUTIES) this.release(groupId, memberId, duty);
        for (const memberId of new Set([...named, ...concerned, ...all])) this.watch(groupId, memberId);
      },
      committed: (error) => {
        isLate = error === ErrorCode.REQUEST_TIMED_OUT;
        respond(error === ErrorCode.NONE ? result : new Refusal(modernWriteError(error)));
        return undefined;
      },
    });
  }

  /** Call before the draft is written. Returns a function that records its events, given the group after the write. */
  private eventsOf({
    trigger,
    replacement,
    group: { groupId, epoch },
  }: Draft): (written: ModernGroup) => void {
    const { rebalances } = this.deps;
    const before = trigger && rebalances.assignmentsOf(groupId);
    return (written) => {
      // A failed write leaves the old members and the old epoch.
      if (replacement !== undefined && !written.members.has(replacement.formerId))
        rebalances.replaced(groupId, replacement.formerId, replacement.memberId);
      if (trigger !== undefined && written.epoch === epoch) rebalances.started(groupId, trigger, before);
      rebalances.modernWritten(written);
    };
  }

  /** Restarts the member's session timer. */
  touch(group: ModernGroup, memberId: string): void {
    const profile = group.members.get(memberId);
    if (profile === undefined) return;
    const settings = this.deps.settingsOf(group.groupId);
    const usualMs =
      group.kind === 'share' ? settings.shareSessionTimeoutMs : settings.consumerSessionTimeoutMs;
    this.expect(group.groupId, memberId, 'heartbeat', profile.classic?.sessionTimeoutMs ?? usualMs);
  }

  /** Sets and cancels the member's timers according to its committed state. */
  watch(groupId: string, memberId: string): void {
    const group = this.deps.groups.findModernGroup(groupId);
    const profile = group?.members.get(memberId);
    if (group === undefined || profile === undefined) {
      for (const duty of DUTIES) this.release(groupId, memberId, duty);
      this.deliveries.delete(memberTimerKey('heartbeat', groupId, memberId));
      return;
    }
    this.touch(group, memberId);
    if (profile.classic === null) {
      this.release(groupId, memberId, 'rejoin');
      this.release(groupId, memberId, 'resync');
    }
    // For a classic member, the rejoin timeout covers revocation.
    const mustRevoke = profile.classic === null && group.progressOf(memberId).revoking.size > 0;
    if (mustRevoke) this.expectOnce(groupId, memberId, 'revoke', profile.rebalanceTimeoutMs);
    else this.release(groupId, memberId, 'revoke');
  }

  expect(groupId: string, memberId: string, duty: Duty, withinMs: number): void {
    const { timers, clock } = this.deps;
    const event = { type: 'duty', groupId, memberId, duty } as const;
    timers.set(
      memberTimerKey(duty, groupId, memberId),
      clock.monotonicMs() + Math.max(withinMs, MIN_TIMEOUT_MS),
      event,
    );
  }

  /** Starts the timer unless it is already running. */
  expectOnce(groupId: string, memberId: string, duty: Duty, withinMs: number): void {
    if (!this.isExpected(groupId, memberId, duty)) this.expect(groupId, memberId, duty, withinMs);
  }

  isExpected(groupId: string, memberId: string, duty: Duty): boolean {
    return this.deps.timers.deadlineOf(memberTimerKey(duty, groupId, memberId)) !== undefined;
  }

  release(groupId: string, memberId: string, duty: Duty): void {
    this.deps.timers.cancel(memberTimerKey(duty, groupId, memberId));
  }
}
