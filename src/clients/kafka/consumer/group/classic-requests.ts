import { ErrorCode } from '../../../../wire/kafka/errors.ts';
import { JoinGroupRequest, JoinGroupResponse } from '../../../../wire/kafka/messages/11-join-group.ts';
import { HeartbeatRequest, HeartbeatResponse } from '../../../../wire/kafka/messages/12-heartbeat.ts';
import { LeaveGroupRequest, LeaveGroupResponse } from '../../../../wire/kafka/messages/13-leave-group.ts';
import { SyncGroupRequest, SyncGroupResponse } from '../../../../wire/kafka/messages/14-sync-group.ts';
import type { Infer, Message } from '../../../../wire/kafka/schema/index.ts';
import type { VersionRange } from '../../../../wire/kafka/schema/version-range.ts';
import type { Cluster } from '../../cluster/cluster.ts';
import { groupSubject } from '../../cluster/wait-causes.ts';
import { BrokerError } from '../../common/kafka-error.ts';
import type { GroupMetadata } from '../state/consumer-offsets.ts';

/**
 * Added to the rebalance timeout, because a join waits for the slowest member (`JOIN_GROUP_TIMEOUT_LAPSE`).
 */
const JOIN_LAPSE_MS = 5000;
const FIRST_STATIC = { join: 5, heartbeat: 3, sync: 3 };
const FIRST_LEAVE_OF_MEMBERS = 3;

export type Joined = Infer<typeof JoinGroupResponse>;

export interface JoinOptions {
  readonly sessionTimeoutMs: number;
  readonly rebalanceTimeoutMs: number;
  readonly protocols: readonly { readonly name: string; readonly metadata: Buffer }[];
  readonly reason: string;
}

/**
 * The requests of a classic group member to its coordinator. Each rejects with the response's
 * {@link BrokerError}.
 */
export class ClassicRequests {
  private readonly cluster: Cluster;
  private readonly target: { readonly coordinator: 'group'; readonly key: string };
  private readonly protocolType: string;

  constructor(cluster: Cluster, groupId: string, protocolType = 'consumer') {
    this.protocolType = protocolType;
    this.cluster = cluster;
    this.target = { coordinator: 'group', key: groupId };
  }

  /** Also resolves for MEMBER_ID_REQUIRED, whose response carries the id for the next attempt (KIP-394). */
  async join(identity: GroupMetadata, options: JoinOptions): Promise<Joined> {
    const { memberId, groupInstanceId } = identity;
    const { rebalanceTimeoutMs } = options;
    const response = await this.cluster.request(
      this.target,
      { request: JoinGroupRequest, response: JoinGroupResponse },
      {
        groupId: this.target.key,
        sessionTimeoutMs: options.sessionTimeoutMs,
        rebalanceTimeoutMs,
        memberId,
        groupInstanceId,
        protocolType: this.protocolType,
        protocols: options.protocols.map(({ name, metadata }) => ({ name, metadata })),
        reason: options.reason,
      },
      {
        timeoutMs: Math.max(rebalanceTimeoutMs + JOIN_LAPSE_MS, this.cluster.settings.requestTimeoutMs),
        versions: versionsFor(identity, JoinGroupRequest, FIRST_STATIC.join),
      },
    );
    if (response.errorCode !== ErrorCode.MEMBER_ID_REQUIRED) this.check(response.errorCode, 'JoinGroup for');
    return response;
  }

  /** Resolves to this member's encoded assignment. */
  async sync(
    identity: GroupMetadata,
    protocolName: string | null,
    assignments: readonly { readonly memberId: string; readonly assignment: Buffer }[],
  ): Promise<Buffer> {
    const response = await this.cluster.request(
      this.target,
      { request: SyncGroupRequest, response: SyncGroupResponse },
      { protocolType: this.protocolType, protocolName, assignments: [...assignments], ...identity },
      { versions: versionsFor(identity, SyncGroupRequest, FIRST_STATIC.sync) },
    );
    this.check(response.errorCode, 'SyncGroup for');
    this.cluster.waits.ended(groupSubject(this.target.key));
    return response.assignment;
  }

  async heartbeat(identity: GroupMetadata, timeoutMs: number): Promise<void> {
    const response = await this.cluster.request(
      this.target,
      { request: HeartbeatRequest, response: HeartbeatResponse },
      identity,
      { timeoutMs, versions: versionsFor(identity, HeartbeatRequest, FIRST_STATIC.heartbeat) },
    );
    this.check(response.errorCode, 'heartbeat to');
    this.cluster.waits.ended(groupSubject(this.target.key));
  }

  async leave(
    { memberId, groupInstanceId }: GroupMetadata,
    reason: string,
    timeoutMs: number,
  ): Promise<void> {
    const response = await this.cluster.request(
      this.target,
      { request: LeaveGroupRequest, response: LeaveGroupResponse },
      (version) =>
        version < FIRST_LEAVE_OF_MEMBERS
          ? { groupId: this.target.key, memberId }
          : { groupId: this.target.key, members: [{ memberId, groupInstanceId, reason }] },
      { timeoutMs },
    );
    this.check(response.errorCode, 'LeaveGroup for');
    this.check(response.members[0]?.errorCode ?? ErrorCode.NONE, 'LeaveGroup for');
  }

  private check(errorCode: number, what: string): void {
    if (errorCode === ErrorCode.NONE) return;
    const { key } = this.target;
    this.cluster.coordinatorMoved('group', key, errorCode);
    const error = new BrokerError(errorCode, `${what} group ${key}`);
    if (error.retriable) this.cluster.waits.failed(error, groupSubject(key));
    throw error;
  }
}

/** A static member needs a version that carries its instance id. */
function versionsFor(
  { groupInstanceId }: GroupMetadata,
  { versions }: Message,
  firstStatic: number,
): VersionRange {
  return { min: groupInstanceId === null ? 0 : firstStatic, max: versions.max };
}
