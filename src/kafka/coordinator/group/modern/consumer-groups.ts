import { ErrorCode } from '../../../../wire/kafka/errors.ts';
import type { GroupConfig } from '../state/group-config.ts';
import type { GroupResult } from '../state/group-timers.ts';
import type { ModernGroup } from '../state/modern-group.ts';
import type { MemberProfile } from '../state/modern-records.ts';
import { heldSince, listPartitions, NO_PARTITIONS, partitionsOf } from '../state/partitions.ts';
import { NO_PROFILE, sortedNames } from '../state/profile.ts';
import { respondNow } from '../state/results.ts';
import type { Conversions } from './conversions.ts';
import type { Draft } from './draft.ts';
import {
  checkCapacity,
  checkEpoch,
  LEFT,
  type ModernMembers,
  type Removal,
  unknownMember,
} from './modern-members.ts';
import type { Patterns } from './patterns.ts';
import {
  AWAY_EPOCH,
  type ConsumerHeartbeat,
  type HeartbeatResult,
  JOIN_EPOCH,
  Refusal,
  type Respond,
} from './requests.ts';

export interface ConsumerGroupsDependencies {
  readonly config: GroupConfig;
  readonly members: ModernMembers;
  readonly conversions: Conversions;
  readonly patterns: Patterns;
  readonly newUuid: () => string;
}

/** Checks that the member is in the group and, if static, currently holds its instance id. */
export function checkMember(
  group: ModernGroup,
  memberId: string,
  instanceId: string | null,
): Refusal | undefined {
  if (instanceId === null) return group.members.has(memberId) ? undefined : unknownMember(group, memberId);
  const holder = group.staticMemberId(instanceId, memberId);
  if (holder === undefined)
    return new Refusal(ErrorCode.UNKNOWN_MEMBER_ID, `No member has instance id ${instanceId}.`);
  if (holder === memberId) return undefined;
  return new Refusal(
    ErrorCode.FENCED_INSTANCE_ID,
    `Instance id ${instanceId} now belongs to member ${holder}.`,
  );
}

/** Transfers a static member's partitions and target assignment to its new member id. */
export function takeOver(draft: Draft, formerId: string, memberId: string): void {
  const { group } = draft;
  const profile = group.members.get(formerId) ?? NO_PROFILE;
  const target = group.targetOf(formerId);
  const progress = { ...group.progressOf(formerId), epoch: JOIN_EPOCH, previousEpoch: JOIN_EPOCH };
  if (formerId !== memberId) draft.replacement = { formerId, memberId };
  draft.removeMember(formerId);
  draft.write({ type: 'profile', memberId, value: profile });
  draft.write({ type: 'target', memberId, value: target });
  draft.write({ type: 'progress', memberId, value: progress });
}

function profileOf(request: ConsumerHeartbeat, before: MemberProfile): MemberProfile {
  const { subscribedTopicNames, rebalanceTimeoutMs } = request;
  return {
    clientId: request.clientId,
    clientHost: request.clientHost,
    rackId: request.rackId ?? before.rackId,
    topicNames: subscribedTopicNames === null ? before.topicNames : sortedNames(subscribedTopicNames),
    pattern: request.subscribedTopicRegex ?? before.pattern,
    instanceId: request.instanceId ?? before.instanceId,
    rebalanceTimeoutMs: rebalanceTimeoutMs === -1 ? before.rebalanceTimeoutMs : rebalanceTimeoutMs,
    assignor: request.serverAssignor ?? before.assignor,
    classic: null,
  };
}

/** Handles ConsumerGroupHeartbeat (KIP-848), like Kafka 4.3's `GroupMetadataManager`. */
export class ConsumerGroups {
  private readonly deps: ConsumerGroupsDependencies;

  constructor(deps: ConsumerGroupsDependencies) {
    this.deps = deps;
  }

  heartbeat(request: ConsumerHeartbeat, respond: Respond<HeartbeatResult>): GroupResult {
    const { members, conversions, newUuid } = this.deps;
    const { groupId, memberEpoch, topicPartitions } = request;
    const joins = memberEpoch === JOIN_EPOCH;
    const draft = conversions.open('consumer', groupId, joins);
    if (draft instanceof Refusal) return respondNow(respond, draft);
    if (memberEpoch < JOIN_EPOCH) return this.leave(draft, request, respond);
    const memberId = request.memberId === '' ? newUuid() : request.memberId;
    const owned = topicPartitions === null ? null : partitionsOf(topicPartitions);
    const refusal =
      (joins
        ? this.admit(draft, memberId, request.instanceId)
        : (checkMember(draft.group, memberId, request.instanceId) ??
          checkEpoch(draft.group, memberId, memberEpoch, owned))) ??
      this.checkPattern(request.subscribedTopicRegex);
    if (refusal !== undefined) return respondNow(respond, refusal);
    conversions.commitTo(draft, memberId);
    // A join has all fields: a restarted static member does not inherit an assignor or a pattern that it no longer sets.
    const before = joins ? undefined : draft.group.members.get(memberId);
    members.applyHeartbeat(draft, memberId, profileOf(request, before ?? NO_PROFILE), {
      owned,
      sight: request.sight ?? 'all',
    });
    // After an error a client does not know what arrived, so it sends all fields.
    const hasAllFields =
      request.rebalanceTimeoutMs !== -1 &&
      (request.subscribedTopicNames !== null || request.subscribedTopicRegex !== null) &&
      owned !== null;
    return members.respondToHeartbeat(
      draft,
      memberId,
      { memberEpoch, owned, isFull: joins || hasAllFields },
      respond,
    );
  }

  /** Removes members, and responds once that is committed. */
  remove<T>(
    draft: Draft,
    memberIds: readonly string[],
    removal: Removal,
    respond: Respond<T>,
    result: T,
  ): GroupResult {
    const { members, conversions } = this.deps;
    const [goneId] = memberIds;
    if (goneId === undefined) return respondNow(respond, result);
    members.remove(draft, memberIds, removal);
    return members.write(draft, respond, result, [...memberIds, ...conversions.downgrade(draft, goneId)]);
  }

  private admit(draft: Draft, memberId: string, instanceId: string | null): Refusal | undefined {
    const { group } = draft;
    const holder = instanceId === null ? undefined : group.staticMemberId(instanceId, memberId);
    if (holder === undefined) return checkCapacity(group, memberId, this.deps.config.consumerMaxSize);
    const isAway = group.progressOf(holder).epoch === AWAY_EPOCH;
    // The member's join response was lost, or the member was fenced. Apache 4.3 treats it as a duplicate
    // instance, which is fatal for the client.
    if (holder === memberId && !isAway) return undefined;
    const isIdTaken = holder !== memberId && group.members.has(memberId);
    if (isIdTaken || (!isAway && group.members.get(holder)?.classic === null)) {
      const message = `Instance id ${instanceId} belongs to member ${holder}, which has not left.`;
      return new Refusal(ErrorCode.UNRELEASED_INSTANCE_ID, message);
    }
    takeOver(draft, holder, memberId);
    return undefined;
  }

  private checkPattern(pattern: string | null): Refusal | undefined {
    const mistake = pattern === null || pattern === '' ? undefined : this.deps.patterns.mistakeIn(pattern);
    if (mistake === undefined) return undefined;
    const message = `The subscription is not a usable RE2 regular expression: ${mistake.slice(0, 500)}.`;
    return new Refusal(ErrorCode.INVALID_REGULAR_EXPRESSION, message);
  }

  private leave(draft: Draft, request: ConsumerHeartbeat, respond: Respond<HeartbeatResult>): GroupResult {
    const { memberId, memberEpoch } = request;
    const refusal = checkMember(draft.group, memberId, request.instanceId);
    if (refusal !== undefined) return respondNow(respond, refusal);
    const left = { memberId, memberEpoch, heartbeatIntervalMs: 0, assignment: null };
    if (memberEpoch !== AWAY_EPOCH) return this.remove(draft, [memberId], LEFT, respond, left);
    const progress = draft.group.progressOf(memberId);
    // The replacement member may commit offsets for these partitions from its first epoch on.
    const assigned = heldSince(partitionsOf(listPartitions(progress.assigned)), JOIN_EPOCH);
    const value = { ...progress, epoch: AWAY_EPOCH, assigned, revoking: NO_PARTITIONS };
    draft.write({ type: 'progress', memberId, value });
    return this.deps.members.write(draft, respond, left);
  }
}
