import { MalformedError } from '../../../../base/malformed-error.ts';
import { type Timer, together } from '../../../../env/timers.ts';
import { ErrorCode } from '../../../../wire/kafka/errors.ts';
import { repeatBackoffMs, retryBackoffOf } from '../../cluster/backoff.ts';
import type { Cluster } from '../../cluster/cluster.ts';
import { BrokerError, isRetriable, KafkaError } from '../../common/kafka-error.ts';
import { isRefusal } from '../../network/authentication-error.ts';
import { type Assignor, type MemberAssignment, protocolOf } from '../assignors/assignor.ts';
import type { GroupMetadata } from '../state/consumer-offsets.ts';
import { AssignmentLease } from './assignment-lease.ts';
import { hasUnreadPartitions } from './classic-coverage.ts';
import type { ClassicHooks } from './classic-hooks.ts';
import { ClassicRequests, type Joined, type JoinOptions } from './classic-requests.ts';
import { decodeAssignment, decodeSubscription, encodeSubscription } from './consumer-protocol.ts';
import { GroupLeader } from './group-leader.ts';
import type { GroupMembership, LeavePolicy, MembershipHost } from './group-membership.ts';

export interface ClassicOptions {
  readonly groupId: string;
  readonly groupInstanceId: string | null;
  readonly assignors: readonly Assignor[];
  readonly sessionTimeoutMs: number;
  readonly heartbeatIntervalMs: number;
  readonly maxPollIntervalMs: number;
  readonly clientRack: string;
  readonly allowAutoCreateTopics: boolean;
}

type State = 'unjoined' | 'joining' | 'joined' | 'stable' | 'failed' | 'left';

/** Errors which mean that the coordinator does not know this member, or not in this generation. */
const LOST: ReadonlySet<number> = new Set([ErrorCode.UNKNOWN_MEMBER_ID, ErrorCode.ILLEGAL_GENERATION]);

/** Errors caused by other members or by ACLs. The cause may be gone by the next read. */
const JOIN_REFUSED: ReadonlySet<number> = new Set([
  ErrorCode.INCONSISTENT_GROUP_PROTOCOL,
  ErrorCode.GROUP_MAX_SIZE_REACHED,
  ErrorCode.GROUP_AUTHORIZATION_FAILED,
]);

const NO_GENERATION = -1;
/** Joins in a row that need no backoff: a new member needs two, and a rebalance may interrupt either. */
const IMMEDIATE_JOINS = 4;

/**
 * Membership in a classic group: JoinGroup, SyncGroup and heartbeats. Corresponds to `AbstractCoordinator`
 * and `ConsumerCoordinator`.
 *
 *   unjoined --turn--> joining --JoinGroup and SyncGroup succeed--> joined --turn--> stable
 *   joined, stable --rebalance or new subscription, then a turn--> joining
 *   joining, joined, stable --unknown member or generation, poll timeout--> unjoined, lost
 *   any --fatal error--> failed;  any --leave--> left
 *
 * Eager members revoke all partitions before they join. Cooperative members (KIP-429) revoke only those that
 * move, and then rejoin.
 */
export class ClassicMembership implements GroupMembership {
  readonly tenure: AssignmentLease;
  private readonly cluster: Cluster;
  private readonly options: ClassicOptions;
  private readonly host: MembershipHost;
  private readonly hooks: ClassicHooks | undefined;
  private readonly rebalanceTimeoutMs: number;
  private readonly requests: ClassicRequests;
  private readonly leader: GroupLeader;
  private readonly cooperative: boolean;
  private state: State = 'unjoined';
  private rejoinReason: string | undefined = 'the consumer has started';
  /** Whether other members may already own the partitions. */
  private lost = false;
  private failure: unknown;
  private memberId = '';
  private generationId = NO_GENERATION;
  private protocolName: string | null = null;
  /** The sorted topics of the last JoinGroup request. */
  private joinedTopics = '';
  private assignment: MemberAssignment = { partitions: [], userData: null };
  /** Identifies the join in progress. A later join or a leave increments it, which cancels that join. */
  private attempt = 0;
  /** JoinGroup requests since the last usable assignment. */
  private joins = 0;
  private joining: Promise<void> = Promise.resolve();
  private heartbeats: Timer | undefined;
  private heartbeatInFlight: Promise<void> | undefined;
  private heartbeatSentMs = 0;
  private leavesBeforeJoin = false;
  private hasCheckedCoverage = false;
  /** Whether the last JoinGroup request is in flight or has failed. */
  private isJoinOpen = false;
  private wasPolled = true;
  private polledAtMs = 0;

  constructor(cluster: Cluster, options: ClassicOptions, host: MembershipHost, hooks?: ClassicHooks) {
    this.cluster = cluster;
    this.options = options;
    this.host = host;
    this.hooks = hooks;
    this.rebalanceTimeoutMs = hooks?.rebalanceTimeoutMs ?? options.maxPollIntervalMs;
    this.tenure = new AssignmentLease(this.rebalanceTimeoutMs);
    this.requests = new ClassicRequests(cluster, options.groupId);
    this.leader = new GroupLeader(cluster, options, host.subscription);
    this.cooperative = hooks?.assignment.isCooperative ?? protocolOf(options.assignors) === 'cooperative';
  }

  get needsTurn(): boolean {
    switch (this.state) {
      case 'joined':
      case 'failed':
        return true;
      case 'unjoined':
      case 'stable':
        return this.lost || this.rejoinReason !== undefined;
      default:
        return false;
    }
  }

  get isJoining(): boolean {
    return this.state === 'joining';
  }

  /** Whether other members may own the partitions that the next turn will drop. */
  get isLost(): boolean {
    return this.lost;
  }

  get mustRejoin(): boolean {
    return this.rejoinReason !== undefined;
  }

  /** For callers that block the event loop, and with it the timer: the heartbeat to wait for, if one is overdue. */
  heartbeatIfOverdue(nowMs: number): Promise<void> | undefined {
    if (nowMs <= this.heartbeatSentMs + this.options.heartbeatIntervalMs) return undefined;
    if (this.heartbeats === undefined || this.isJoining) return undefined;
    this.beat();
    return this.heartbeatInFlight;
  }

  get identity(): GroupMetadata {
    const { groupId, groupInstanceId } = this.options;
    return { groupId, memberId: this.memberId, generationId: this.generationId, groupInstanceId };
  }

  polled(): void {
    this.wasPolled = true;
  }

  async turn(): Promise<void> {
    while (this.needsTurn) {
      if (this.state === 'failed') throw this.takeFailure();
      if (this.lost) {
        this.lost = false;
        await this.host.lose([...this.host.subscription.partitions]);
      } else if (this.state === 'joined') await this.takeOver();
      else await this.startJoining();
    }
  }

  subscriptionChanged(): void {
    if (this.state !== 'stable' && this.state !== 'joined' && this.state !== 'joining') return;
    if (this.topicsNow() !== this.joinedTopics) this.rejoin('the subscription has changed');
    else if (this.leader.seesChange()) this.rejoin('partitions of the topics have changed');
  }

  enforceRebalance(reason: string): void {
    this.rejoin(reason);
  }

  async settled(): Promise<GroupMetadata> {
    while (this.state === 'joining') await this.joining;
    if (this.state === 'joined' || this.state === 'stable') return this.identity;
    throw new BrokerError(
      ErrorCode.UNKNOWN_MEMBER_ID,
      `commit of group ${this.options.groupId}`,
      'this consumer is not a member of the group now; its partitions may belong to others',
    );
  }

  commitRefused(errorCode: number, identity: GroupMetadata): void {
    if (identity.memberId !== this.memberId || identity.generationId !== this.generationId) return;
    this.refused(errorCode, 'a commit');
  }

  async leave(reason: string, goodbye: LeavePolicy): Promise<void> {
    const { identity, state } = this;
    this.attempt++;
    this.state = 'left';
    this.stopHeartbeats();
    if (identity.memberId === '' || state === 'left') return;
    // After a local error, such as an assignor failure, the group is still waiting for this member.
    if (state === 'failed' && (this.failure instanceof BrokerError || isRefusal(this.failure))) return;
    const sendsLeave = goodbye === 'if-dynamic' ? identity.groupInstanceId === null : goodbye === 'always';
    if (sendsLeave) await this.sendLeave(identity, reason);
    this.forgetMember();
  }

  private topicsNow(): string {
    return [...this.host.subscription.topics].sort().join();
  }

  private rejoin(reason: string): void {
    if (this.state === 'left' || this.state === 'failed') return;
    this.rejoinReason ??= reason;
    this.host.wake();
  }

  private async startJoining(): Promise<void> {
    const { subscription } = this.host;
    const { state } = this;
    const owned = [...subscription.partitions];
    const given = this.cooperative ? owned.filter(({ topic }) => !subscription.topics.has(topic)) : owned;
    if (given.length > 0) await this.host.revoke(given);
    // The member may have been fenced or left during the revocation.
    if (this.state !== state || this.lost) return;
    const reason = this.rejoinReason ?? '';
    this.rejoinReason = undefined;
    this.state = 'joining';
    const attempt = ++this.attempt;
    this.joining = this.join(attempt, reason);
  }

  /** Repeats the join until there is an assignment or an event that needs a turn. Never rejects. */
  private async join(attempt: number, reason: string): Promise<void> {
    const { env, settings } = this.cluster;
    for (let failures = 0; ; ) {
      const repeatMs =
        failures > 0 ? 0 : repeatBackoffMs(env.random, settings, ++this.joins, IMMEDIATE_JOINS);
      if (repeatMs > 0) await this.cluster.backOff(repeatMs);
      if (attempt !== this.attempt) return;
      try {
        const assignment = await this.joinOnce(attempt, reason);
        if (attempt !== this.attempt) return;
        if (assignment === undefined) continue;
        this.assignment = assignment;
        this.state = 'joined';
        if (this.options.groupInstanceId !== null && !this.hasCheckedCoverage)
          void this.checkCoverage(attempt);
        this.host.wake();
        return;
      } catch (error) {
        if (attempt !== this.attempt) return;
        if (error instanceof BrokerError && LOST.has(error.errorCode)) {
          this.refused(error.errorCode, 'joining');
          return;
        }
        const passes = isRetriable(error) || isRebalance(error);
        if (!passes) {
          this.fail(error);
          return;
        }
        failures = isRebalance(error) ? 0 : failures + 1;
        if (failures > 0) this.hooks?.onRetry();
        const waitMs = retryBackoffOf(this.cluster, failures);
        if (failures > 0) await this.cluster.backOff(waitMs);
      }
    }
  }

  /** Returns undefined if the join must be repeated with the assigned member id. */
  private async joinOnce(attempt: number, reason: string): Promise<MemberAssignment | undefined> {
    // The join would otherwise wait for their session timeout.
    for (const memberId of this.hooks?.staleMemberIds ?? []) {
      await this.leaveBeforeJoin({ ...this.identity, memberId }, 'the consumer has restarted');
      this.hooks?.staleMemberIds?.delete(memberId);
      if (attempt !== this.attempt) return undefined;
    }
    if (this.leavesBeforeJoin) {
      await this.leaveBeforeJoin(this.identity, reason);
      this.leavesBeforeJoin = false;
      this.forgetMember();
      if (attempt !== this.attempt) return undefined;
    }
    this.joinedTopics = this.topicsNow();
    // A static member stays in the group when it misses a rebalance, and so does one whose JoinGroup response is lost.
    const mayMissGeneration = this.options.groupInstanceId !== null || this.isJoinOpen;
    this.isJoinOpen = true;
    const response = await this.requests.join(this.identity, {
      sessionTimeoutMs: this.options.sessionTimeoutMs,
      rebalanceTimeoutMs: this.rebalanceTimeoutMs,
      reason,
      protocols: this.protocols(),
    });
    if (attempt !== this.attempt) {
      await this.leaveAfterClose(response);
      return undefined;
    }
    this.isJoinOpen = false;
    this.memberId = response.memberId;
    if (response.errorCode === ErrorCode.MEMBER_ID_REQUIRED) return undefined;
    // Other members may have owned this member's partitions in between. A generation gap alone proves
    // nothing, because KIP-848 epochs have gaps.
    const hasGap = response.generationId > this.generationId + 1;
    if (mayMissGeneration && hasGap && this.host.subscription.size > 0) this.lost = true;
    this.generationId = response.generationId;
    this.protocolName = response.protocolName;
    this.startHeartbeats();
    const isLeader = response.leader === response.memberId;
    const custom = this.hooks?.assignment;
    const assignments = isLeader ? await this.leader.assign(response, custom) : this.leader.follow();
    const sentMs = this.cluster.env.clock.monotonicMs();
    const bytes = await this.requests.sync(this.identity, response.protocolName, assignments);
    const { sessionTimeoutMs, heartbeatIntervalMs } = this.options;
    if (attempt === this.attempt) this.tenure.confirm(sentMs, sessionTimeoutMs, heartbeatIntervalMs);
    return custom?.readAssignment(bytes, response) ?? readAssignment(bytes, this.options.groupId);
  }

  /** Other errors than retriable ones mean that the member is gone, or recur in the join. */
  private leaveBeforeJoin(identity: GroupMetadata, reason: string): Promise<void> {
    return this.requests.leave(identity, reason, this.options.sessionTimeoutMs).catch((error: unknown) => {
      if (isRetriable(error)) throw error;
    });
  }

  private protocols(): JoinOptions['protocols'] {
    const { topics, partitions } = this.host.subscription;
    const own = {
      topics: [...topics],
      userData: null,
      ownedPartitions: [...partitions],
      generationId: this.generationId,
      rackId: this.options.clientRack === '' ? null : this.options.clientRack,
    };
    if (this.hooks !== undefined) return this.hooks.assignment.protocols(own);
    return this.options.assignors.map((assignor) => ({
      name: assignor.name,
      metadata: encodeSubscription({ ...own, userData: assignor.userData?.(topics) ?? null }),
    }));
  }

  /** Runs only once, so that an assignor that omits partitions on purpose causes only one extra rebalance. */
  private async checkCoverage(attempt: number): Promise<void> {
    this.hasCheckedCoverage = true;
    const { cluster, identity } = this;
    const topicsOf = (bytes: Buffer) =>
      this.hooks?.assignment.topicsOf(bytes) ?? decodeSubscription(bytes).topics;
    const isNeeded = await cluster
      .retry(async () => attempt === this.attempt && hasUnreadPartitions(cluster, identity.groupId, topicsOf))
      .catch((error: unknown) => {
        if (!cluster.isClosed)
          cluster.env.log.info(`cannot check the assignment of group ${identity.groupId}: ${error}`);
      });
    if (isNeeded !== true || attempt !== this.attempt) return;
    // A follower's join starts a rebalance only if its metadata has changed. The metadata of kafkajs's
    // assigners does not include the generation.
    this.leavesBeforeJoin = this.hooks !== undefined && !this.cooperative;
    this.rejoin('the group has partitions that no member reads');
  }

  /** Leaves if the consumer was closed during the join, so that the group does not wait for this member. */
  private async leaveAfterClose(response: Joined): Promise<void> {
    const { groupInstanceId } = this.options;
    if (this.state !== 'left' || groupInstanceId !== null || response.memberId === '') return;
    await this.sendLeave({ ...this.identity, memberId: response.memberId }, 'the consumer is closed');
  }

  private async takeOver(): Promise<void> {
    this.state = 'stable';
    const assignor = this.options.assignors.find(({ name }) => name === this.protocolName);
    try {
      assignor?.onAssignment?.(this.assignment, this.generationId);
    } finally {
      await this.take(this.assignment.partitions);
    }
  }

  private async take(partitions: MemberAssignment['partitions']): Promise<void> {
    const { subscription } = this.host;
    if (partitions.some(({ topic }) => !subscription.topics.has(topic))) {
      // The assignment is for an outdated subscription.
      this.rejoin('the assignment has topics that are not subscribed to');
      return;
    }
    this.joins = 0;
    const stays = new Set(partitions.map(({ topic, partition }) => `${topic}-${partition}`));
    const revoked = [...subscription.partitions].filter((one) => !stays.has(String(one)));
    try {
      if (this.cooperative && revoked.length > 0) await this.host.revoke(revoked);
    } finally {
      // Even if a listener throws, take the assignment and rejoin, so that others get the revoked partitions.
      if (this.cooperative && revoked.length > 0) this.rejoin('partitions were revoked');
      if (!this.lost) await this.host.assign(partitions);
    }
  }

  private startHeartbeats(): void {
    this.wasPolled = true;
    const { timers, clock } = this.cluster.env;
    this.heartbeatSentMs = clock.monotonicMs();
    const { heartbeatIntervalMs } = this.options;
    this.heartbeats ??= together(
      timers.every(heartbeatIntervalMs, () => this.beat(), { inBackground: true }),
      timers.onLeap?.('waited', () => {
        this.wasPolled = true;
      }),
      timers.onLeap?.('signs', () => this.beat()),
    );
  }

  private stopHeartbeats(): void {
    this.tenure.end();
    this.heartbeats?.cancel();
    this.heartbeats = undefined;
  }

  private beat(): void {
    const nowMs = this.cluster.env.clock.monotonicMs();
    if (this.wasPolled || this.host.isWaiting) this.polledAtMs = nowMs;
    this.wasPolled = false;
    if (nowMs - this.polledAtMs > this.options.maxPollIntervalMs) {
      void this.leaveOnPollTimeout();
      return;
    }
    this.heartbeatInFlight ??= this.heartbeat().finally(() => {
      this.heartbeatInFlight = undefined;
    });
  }

  private async heartbeat(): Promise<void> {
    const { identity, tenure } = this;
    const { sessionTimeoutMs, heartbeatIntervalMs } = this.options;
    const sentMs = this.cluster.env.clock.monotonicMs();
    const isStale = (): boolean =>
      identity.memberId !== this.memberId || identity.generationId !== this.generationId;
    this.heartbeatSentMs = sentMs;
    try {
      await this.requests.heartbeat(identity, sessionTimeoutMs);
      if (isStale()) return;
      tenure.confirm(sentMs, sessionTimeoutMs, heartbeatIntervalMs);
      this.hooks?.onHeartbeat();
    } catch (error) {
      if (isStale()) return;
      if (isRebalance(error)) tenure.prolong(sentMs, sessionTimeoutMs, heartbeatIntervalMs);
      if (this.state === 'joining') return;
      if (error instanceof BrokerError) this.refused(error.errorCode, 'a heartbeat');
      else if (!isRetriable(error)) this.fail(error);
      if (isRetriable(error)) this.hooks?.onRetry();
    }
  }

  /** Leaves the group after `maxPollIntervalMs` without a read, so that other members get the partitions. */
  private async leaveOnPollTimeout(): Promise<void> {
    const { identity } = this;
    const { maxPollIntervalMs } = this.options;
    const reason = `the consumer did not poll within maxPollIntervalMs (${maxPollIntervalMs} ms)`;
    if (this.hooks === undefined) this.cluster.env.log.warn(`left group ${identity.groupId}: ${reason}`);
    else this.hooks.onPollTimeout();
    this.attempt++;
    this.lose(reason);
    if (identity.groupInstanceId === null) await this.sendLeave(identity, reason);
  }

  /** A failure is only logged: the coordinator removes the member when its session times out. */
  private async sendLeave(identity: GroupMetadata, reason: string): Promise<void> {
    try {
      await this.requests.leave(identity, reason, this.options.sessionTimeoutMs);
    } catch (error) {
      if (isRetriable(error)) this.hooks?.staleMemberIds?.add(identity.memberId);
      this.cluster.env.log.info(`could not leave group ${identity.groupId}: ${String(error)}`);
    }
  }

  private refused(errorCode: number, what: string): void {
    if (errorCode === ErrorCode.REBALANCE_IN_PROGRESS) this.rejoin('the group is rebalancing');
    else if (LOST.has(errorCode)) this.lose(`the coordinator has refused ${what}`);
    else {
      const error = new BrokerError(errorCode, `${what} of group ${this.options.groupId}`);
      if (!error.retriable) this.fail(error);
    }
  }

  private lose(reason: string): void {
    this.forgetMember();
    this.stopHeartbeats();
    this.state = 'unjoined';
    this.lost = true;
    this.rejoin(reason);
  }

  private forgetMember(): void {
    this.memberId = '';
    this.generationId = NO_GENERATION;
  }

  /**
   * After an authorization or join error the next poll retries, as in Apache's consumer. Heartbeats have
   * stopped, so the partitions count as lost.
   */
  private takeFailure(): unknown {
    const { failure } = this;
    if (isRefusal(failure) || (failure instanceof BrokerError && JOIN_REFUSED.has(failure.errorCode))) {
      this.state = 'unjoined';
      this.generationId = NO_GENERATION;
      this.lost = [...this.host.subscription.partitions].length > 0;
      this.rejoinReason = 'the coordinator rejected this member';
    }
    return this.failure;
  }

  private fail(error: unknown): void {
    this.stopHeartbeats();
    this.state = 'failed';
    this.failure = error;
    this.host.wake();
  }
}

function isRebalance(error: unknown): boolean {
  return error instanceof BrokerError && error.errorCode === ErrorCode.REBALANCE_IN_PROGRESS;
}

function readAssignment(bytes: Buffer, groupId: string): MemberAssignment {
  try {
    return decodeAssignment(bytes);
  } catch (error) {
    if (!(error instanceof MalformedError)) throw error;
    const message = `the leader of group ${groupId} has sent an assignment that cannot be read: ${error.message}`;
    throw new KafkaError('MALFORMED', message, { cause: error });
  }
}
