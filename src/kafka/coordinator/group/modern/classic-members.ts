import { ErrorCode } from '../../../../wire/kafka/errors.ts';
import type { ClusterImage } from '../../../metadata/cluster-image.ts';
import { CONSUMER_PROTOCOL_TYPE } from '../state/classic-group.ts';
import type { GroupConfig } from '../state/group-config.ts';
import type { GroupResult } from '../state/group-timers.ts';
import type { ModernGroup } from '../state/modern-group.ts';
import { eachPartition } from '../state/partitions.ts';
import { NO_PROFILE } from '../state/profile.ts';
import {
  type HeartbeatRequest,
  type JoinRequest,
  type JoinResult,
  joinError,
  type LeaveResult,
  type LeavingMember,
  respondNow,
  type SyncRequest,
  type SyncResult,
  syncError,
  UNKNOWN_MEMBER_ID,
} from '../state/results.ts';
import { type ConsumerGroups, checkMember, takeOver } from './consumer-groups.ts';
import { type Conversions, commonProtocols } from './conversions.ts';
import { Draft } from './draft.ts';
import { readSubscription, writeAssignment } from './embedded-protocol.ts';
import { checkCapacity, LEFT, type ModernMembers } from './modern-members.ts';
import { waitsForOthers } from './reconcile.ts';
import { isTooLong, Refusal } from './requests.ts';

export interface ClassicMembersDependencies {
  readonly config: GroupConfig;
  readonly members: ModernMembers;
  readonly consumers: ConsumerGroups;
  readonly conversions: Conversions;
  readonly image: () => ClusterImage;
  readonly newMemberId: (prefix: string) => string;
}

/**
 * Serves classic-protocol members of a consumer group. Each member rebalances on its own, with the
 * coordinator acting as leader: its generation is its member epoch, Heartbeat prompts the next step,
 * JoinGroup takes it, and SyncGroup returns the partitions.
 */
export class ClassicMembers {
  private readonly deps: ClassicMembersDependencies;

  constructor(deps: ClassicMembersDependencies) {
    this.deps = deps;
  }

  join(group: ModernGroup, request: JoinRequest, respond: (result: JoinResult) => void): GroupResult {
    const { members, conversions, image, newMemberId } = this.deps;
    const {
      groupId,
      groupInstanceId,
      protocols,
      clientId,
      clientHost,
      sessionTimeoutMs,
      rebalanceTimeoutMs,
    } = request;
    const refuse = (error: number) => respondNow(respond, joinError(UNKNOWN_MEMBER_ID, error));
    const [protocol] = protocols;
    if (protocol === undefined || !fitsIn(group, request))
      return refuse(ErrorCode.INCONSISTENT_GROUP_PROTOCOL);
    const isNew = request.memberId === UNKNOWN_MEMBER_ID;
    const memberId = isNew ? newMemberId(groupInstanceId ?? clientId) : request.memberId;
    const texts = [memberId, clientId, groupInstanceId, ...protocols.map(({ name }) => name)];
    if (texts.some(isTooLong)) return refuse(ErrorCode.INVALID_REQUEST);
    const formerId =
      isNew && groupInstanceId !== null ? group.staticMemberId(groupInstanceId, '') : undefined;
    const refusal =
      (formerId === undefined
        ? checkCapacity(group, memberId, this.deps.config.consumerMaxSize)
        : undefined) ??
      (isNew || groupInstanceId === null ? undefined : checkMember(group, memberId, groupInstanceId));
    if (refusal !== undefined) return refuse(refusal.error);
    if (isNew && groupInstanceId === null && request.requireKnownMemberId) {
      members.expect(groupId, memberId, 'heartbeat', sessionTimeoutMs);
      return respondNow(respond, joinError(memberId, ErrorCode.MEMBER_ID_REQUIRED));
    }
    const subscription = readSubscription(protocol.metadata, image());
    if (subscription === undefined) return refuse(ErrorCode.INCONSISTENT_GROUP_PROTOCOL);
    const { topicNames, rackId, owned } = subscription;
    if ([rackId, ...topicNames].some(isTooLong)) return refuse(ErrorCode.INVALID_REQUEST);
    // Reject a removed member that still claims partitions: others may have consumed them since. Apache 4.3
    // admits it, and it continues from its old position.
    const isKnown =
      isNew || group.members.has(memberId) || members.isExpected(groupId, memberId, 'heartbeat');
    if (!isKnown && [...eachPartition(owned)].length > 0) return refuse(ErrorCode.UNKNOWN_MEMBER_ID);
    const draft = new Draft(group);
    if (formerId !== undefined) takeOver(draft, formerId, memberId);
    const instanceId = groupInstanceId ?? group.members.get(memberId)?.instanceId ?? null;
    const classic = { sessionTimeoutMs, protocols };
    const profile = {
      ...NO_PROFILE,
      clientId,
      clientHost,
      rackId,
      topicNames,
      instanceId,
      rebalanceTimeoutMs,
      classic,
    };
    members.applyHeartbeat(draft, memberId, profile, {
      owned,
      sight: undefined,
      clientReason: request.reason,
    });
    const joined = {
      ...joinError(memberId, ErrorCode.NONE),
      generation: draft.group.progressOf(memberId).epoch,
      protocolType: CONSUMER_PROTOCOL_TYPE,
      protocolName: protocol.name,
    };
    const converted = formerId === undefined ? [] : conversions.downgrade(draft, formerId);
    const whenWritten = (result: JoinResult | Refusal): void => {
      if (result instanceof Refusal) {
        refuse(result.error);
        return;
      }
      members.release(groupId, memberId, 'rejoin');
      if (converted.length === 0) members.expect(groupId, memberId, 'resync', rebalanceTimeoutMs);
      respond(result);
    };
    return members.write(draft, whenWritten, joined, [memberId, ...converted]);
  }

  sync(group: ModernGroup, request: SyncRequest): SyncResult {
    const { members, image } = this.deps;
    const { groupId, memberId, protocolType, protocolName } = request;
    const error = checkClassic(group, request);
    const protocol = group.members.get(memberId)?.classic?.protocols[0];
    if (error !== ErrorCode.NONE || protocol === undefined) return syncError(error);
    if (
      (protocolType ?? CONSUMER_PROTOCOL_TYPE) !== CONSUMER_PROTOCOL_TYPE ||
      (protocolName ?? protocol.name) !== protocol.name
    )
      return syncError(ErrorCode.INCONSISTENT_GROUP_PROTOCOL);
    const { epoch, state, assigned } = group.progressOf(memberId);
    // A member that must revoke partitions learns which ones from this response.
    if (epoch < group.assignmentEpoch && state !== 'unrevoked')
      return syncError(this.callToJoin(group, memberId));
    members.release(groupId, memberId, 'resync');
    members.touch(group, memberId);
    const assignment = writeAssignment(assigned, protocol.metadata, image());
    return { error: ErrorCode.NONE, protocolType, protocolName, assignment };
  }

  /** Returns an error code. */
  heartbeat(group: ModernGroup, request: HeartbeatRequest): number {
    const { memberId } = request;
    const error = checkClassic(group, request);
    if (error !== ErrorCode.NONE) return error;
    this.deps.members.touch(group, memberId);
    const { epoch, state } = group.progressOf(memberId);
    const hasStep = state === 'unrevoked' || (state === 'unreleased' && !waitsForOthers(group, memberId));
    // Compare with the group epoch, not the assignment epoch as Apache 4.3 does: no other member may be left
    // to trigger the assignment.
    return epoch < group.epoch || hasStep ? this.callToJoin(group, memberId) : ErrorCode.NONE;
  }

  /** Removes members of either protocol, because operators use LeaveGroup to remove static members. */
  leave(
    group: ModernGroup,
    leaving: readonly LeavingMember[],
    respond: (result: LeaveResult) => void,
  ): GroupResult {
    const gone = new Set<string>();
    const members = leaving.map(({ memberId, groupInstanceId }) => {
      const byInstance = memberId === UNKNOWN_MEMBER_ID && groupInstanceId !== null;
      const id = byInstance ? (group.staticMemberId(groupInstanceId, '') ?? memberId) : memberId;
      const refusal = checkMember(group, id, groupInstanceId);
      if (refusal === undefined) gone.add(id);
      return { memberId, groupInstanceId, error: refusal?.error ?? ErrorCode.NONE };
    });
    const whenWritten = (result: LeaveResult | Refusal): void =>
      respond(result instanceof Refusal ? { error: result.error, members: [] } : result);
    const result = { error: ErrorCode.NONE, members };
    const removal = {
      clientReason: leaving[members.findIndex(({ error }) => error === ErrorCode.NONE)]?.reason,
      ...LEFT,
    };
    return this.deps.consumers.remove(new Draft(group), [...gone], removal, whenWritten, result);
  }

  private callToJoin(group: ModernGroup, memberId: string): number {
    const withinMs = group.members.get(memberId)?.rebalanceTimeoutMs ?? 0;
    this.deps.members.expectOnce(group.groupId, memberId, 'rejoin', withinMs);
    return ErrorCode.REBALANCE_IN_PROGRESS;
  }
}

/** Classic members need a common protocol, in case the group is later downgraded. */
function fitsIn(group: ModernGroup, { protocolType, protocols }: JoinRequest): boolean {
  const common = commonProtocols(group);
  return protocolType === CONSUMER_PROTOCOL_TYPE && protocols.some(({ name }) => common?.has(name) ?? true);
}

function checkClassic(
  group: ModernGroup,
  { memberId, groupInstanceId, generation }: HeartbeatRequest,
): number {
  const refusal = checkMember(group, memberId, groupInstanceId);
  if (refusal !== undefined) return refusal.error;
  if (group.members.get(memberId)?.classic === null) return ErrorCode.UNKNOWN_MEMBER_ID;
  return generation === group.progressOf(memberId).epoch ? ErrorCode.NONE : ErrorCode.ILLEGAL_GENERATION;
}
