import { Condition } from '../../../base/condition.ts';
import { inBackground, type Timer, together } from '../../../env/timers.ts';
import { ErrorCode } from '../../../wire/kafka/errors.ts';
import { repeatBackoffMs, retryBackoffOf } from '../cluster/backoff.ts';
import type { Cluster } from '../cluster/cluster.ts';
import { groupSubject } from '../cluster/wait-causes.ts';
import { BrokerError, KafkaError } from '../common/kafka-error.ts';
import {
  type HeartbeatBody,
  type HeartbeatMember,
  type HeartbeatResult,
  heartbeatVerdict,
} from './heartbeat-member.ts';

export interface HeartbeatsOptions<Body extends HeartbeatBody, Reply extends HeartbeatResult> {
  readonly groupId: string;
  readonly member: HeartbeatMember<Body, Reply>;
  /** Sends a heartbeat to the group coordinator. */
  readonly ask: (body: Body) => Promise<Reply>;
  /** The member leaves if it requests no records for this long. */
  readonly maxPollIntervalMs: number;
  /** Whether a read is waiting for records. */
  readonly isWaiting: () => boolean;
  /** Called whenever the member's state may have changed. */
  readonly onChange: () => void;
}

/** The maximum timer delay. */
const NEVER_MS = 0x7fff_ffff;

/** Sends a member's heartbeats one at a time, when due or urgent, and retries after retriable errors. */
export class Heartbeats<Body extends HeartbeatBody, Reply extends HeartbeatResult> {
  private readonly cluster: Cluster;
  private readonly options: HeartbeatsOptions<Body, Reply>;
  private readonly condition: Condition;
  private dueMs = 0;
  private failures = 0;
  /** How often the member was fenced in quick succession, and when last. */
  private fencings = { count: 0, atMs: Number.NEGATIVE_INFINITY };
  /** Whether the application has polled since the last check. */
  private wasPolled = true;
  private polledMs: number;
  private stopped = false;
  private readonly running: Promise<void>;
  private readonly leaps: Timer;

  constructor(cluster: Cluster, options: HeartbeatsOptions<Body, Reply>) {
    this.cluster = cluster;
    this.options = options;
    this.condition = new Condition(inBackground(cluster.env.timers));
    this.polledMs = this.nowMs;
    const { timers } = cluster.env;
    this.leaps = together(
      timers.onLeap?.('waited', () => {
        this.wasPolled = true;
      }),
      timers.onLeap?.('signs', () => this.wake()),
    );
    this.running = this.run();
  }

  /** Checks the member again, because a heartbeat may have become urgent. */
  wake(): void {
    this.condition.notifyAll();
  }

  /** Records a poll. Cheap enough to call for every record. */
  polled(): void {
    this.wasPolled = true;
    const { member } = this.options;
    if (member.isMember) return;
    member.polled();
    this.wake();
  }

  /** Stops the heartbeats. Resolves when none is in flight. */
  async stop(): Promise<void> {
    this.stopped = true;
    this.leaps.cancel();
    this.wake();
    await this.running;
  }

  private get nowMs(): number {
    return this.cluster.env.clock.monotonicMs();
  }

  private async run(): Promise<void> {
    const { member, onChange } = this.options;
    while (!this.stopped) {
      const waitMs = this.waitMs();
      if (waitMs > 0) {
        await this.condition.wait(waitMs);
        continue;
      }
      const body = this.isExpired() ? member.expire() : member.heartbeat();
      if (body === undefined) continue;
      await this.beat(body);
      onChange();
    }
  }

  private isExpired(): boolean {
    const { member, maxPollIntervalMs } = this.options;
    return member.isMember && this.nowMs >= this.polledMs + maxPollIntervalMs;
  }

  /** The time until the next heartbeat or the poll timeout, whichever is first. */
  private waitMs(): number {
    const { member, maxPollIntervalMs, isWaiting } = this.options;
    if (this.wasPolled || isWaiting()) this.polledMs = this.nowMs;
    this.wasPolled = false;
    if (!member.isMember) return NEVER_MS;
    const expiryMs = this.polledMs + maxPollIntervalMs - this.nowMs;
    // After a failure even an urgent heartbeat waits for the backoff.
    const dueMs = member.isUrgent && this.failures === 0 ? 0 : this.dueMs - this.nowMs;
    return Math.min(NEVER_MS, expiryMs, dueMs);
  }

  private async beat(body: Body): Promise<void> {
    const { member } = this.options;
    try {
      const response = await this.options.ask(body);
      if (response.errorCode === ErrorCode.NONE) {
        this.failures = 0;
        this.dueMs = this.nowMs + response.heartbeatIntervalMs;
        this.cluster.waits.ended(groupSubject(this.options.groupId));
        member.accepted(response);
      } else this.refused(response, body.memberEpoch === 0);
    } catch (error) {
      if (!(error instanceof KafkaError)) throw error;
      member.resetSentFields();
      if (error.retriable) this.scheduleRetry();
      else if (!this.stopped) member.failed(error);
    }
  }

  private refused({ errorCode, errorMessage }: HeartbeatResult, isJoining: boolean): void {
    const { member, groupId } = this.options;
    const error = new BrokerError(errorCode, `the group ${groupId}`, errorMessage);
    const verdict = heartbeatVerdict(errorCode, isJoining);
    member.resetSentFields();
    if (verdict === 'fenced') {
      this.backOffFromRejoining();
      member.fenced();
      return;
    }
    if (verdict === 'failed') {
      member.failed(error);
      return;
    }
    if (verdict === 'moved') this.cluster.coordinatorMoved('group', groupId, errorCode);
    if (verdict === 'troubled') member.troubled(error);
    else this.cluster.waits.failed(error, groupSubject(groupId));
    this.scheduleRetry();
  }

  /** A fenced member rejoins at once, unless it is fenced again and again. */
  private backOffFromRejoining(): void {
    const { env, settings } = this.cluster;
    const { nowMs, fencings } = this;
    const count = nowMs - fencings.atMs < 2 * settings.retryBackoffMaxMs ? fencings.count + 1 : 1;
    this.fencings = { count, atMs: nowMs };
    this.failures = count - 1;
    this.dueMs = nowMs + repeatBackoffMs(env.random, settings, count, 1);
  }

  private scheduleRetry(): void {
    this.failures++;
    this.dueMs = this.nowMs + retryBackoffOf(this.cluster, this.failures);
  }
}
