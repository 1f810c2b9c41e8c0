import { unlessAborted } from '../../../base/abort.ts';
import { MAX_TIMER_MS } from '../../../base/duration.ts';
import { pause } from '../../../base/pause.ts';
import { type OptionNames, warnOfUnknown } from '../../../base/unknown-options.ts';
import type { Env } from '../../../env/env.ts';
import type { Timer } from '../../../env/timers.ts';
import {
  ShareGroupHeartbeatRequest,
  ShareGroupHeartbeatResponse,
} from '../../../wire/kafka/messages/76-share-group-heartbeat.ts';
import { Cluster } from '../cluster/cluster.ts';
import { invalidArgument, invalidState, isKafkaError, KafkaError } from '../common/kafka-error.ts';
import { refuseSeveralArguments, topicNames } from '../common/topic-names.ts';
import type { ConsumerRecord } from '../consumer/state/consumer-record.ts';
import type { RecordHandler, ShareRunOptions } from '../handlers/handler-types.ts';
import { RunSlot } from '../handlers/run-slot.ts';
import { checkHandler, shareRunSettings } from '../handlers/settings.ts';
import { Heartbeats } from '../heartbeat/heartbeats.ts';
import { newMemberId } from '../heartbeat/member-id.ts';
import type { AcknowledgeType } from './acknowledge-type.ts';
import { Deliveries } from './deliveries.ts';
import { Leases, type RecordPosition } from './leases.ts';
import { ShareMember } from './share-member.ts';
import {
  type AcknowledgementResult,
  NO_AUTO_OFFSET_RESET,
  SHARE_CONSUMER_OPTIONS,
  type ShareConsumerOptions,
  type ShareConsumerSettings,
  shareConsumerSettings,
} from './share-options.ts';
import { ShareRun } from './share-run.ts';
import { StartNotice } from './start-notice.ts';
import { checkSubscriptionLater } from './subscription-check.ts';

/** Counters since the share consumer was created. */
export interface ShareConsumerMetrics {
  readonly clientId: string;
  readonly isClosed: boolean;
  /** Records returned to the application. */
  readonly records: number;
  /** Bytes fetched, as received from the network. */
  readonly bytes: number;
  /** Record acknowledgements sent, and how many of them failed. */
  readonly acknowledgementsSent: number;
  readonly acknowledgementsFailed: number;
}

export interface SharePollOptions {
  /** How long to wait for records; may be `Infinity`. Default 1 s, which a new member may need to join its group. */
  readonly timeoutMs?: number;
  readonly signal?: AbortSignal | undefined;
}

const POLL_OPTIONS: OptionNames<SharePollOptions> = { timeoutMs: true, signal: true };

export interface ShareCommitOptions {
  /** Maximum time to wait for the brokers' responses. Default `apiTimeoutMs`. */
  readonly timeoutMs?: number;
  readonly signal?: AbortSignal | undefined;
}

const HEARTBEAT = { request: ShareGroupHeartbeatRequest, response: ShareGroupHeartbeatResponse };
/** Version 0 belongs to the early access release in 4.0. */
const HEARTBEAT_VERSIONS = { min: 1, max: ShareGroupHeartbeatRequest.versions.max };
const POLL_TIMEOUT_MS = 1000;
const CLOSE_TIMEOUT_MS = 30_000;
/** During iteration, acknowledgements made within this time are sent together. */
const GATHER_MS = 100;

/**
 * A member of a share group (KIP-932). Members share a topic's records like items in a queue, regardless of
 * partitions. The broker locks each record for one member, and redelivers it unless it is acknowledged in
 * time. Apache's brokers support this from 4.2.
 *
 * ```ts
 * await using consumer = createShareConsumer({ bootstrapServers: 'localhost:9092', groupId: 'workers' });
 * consumer.subscribe('jobs');
 * await consumer.run((record) => work(record), { concurrency: 10 });
 * ```
 *
 * Only one call at a time may read records. After `close`, all methods except `close`, `stop` and `metrics`
 * fail with CLOSED.
 */
export class ShareConsumer<K = Buffer, V = Buffer> implements AsyncDisposable {
  /** The id of this member in the group. */
  readonly memberId: string;
  private readonly env: Env;
  private readonly cluster: Cluster;
  private readonly settings: ShareConsumerSettings<K, V>;
  private readonly member: ShareMember;
  private readonly heartbeats: Heartbeats<ReturnType<ShareMember['expire']>, ShareHeartbeatResult>;
  private readonly options: ShareConsumerOptions<K, V>;
  private readonly deliveries: Deliveries<K, V>;
  private readonly leases: Leases<K, V>;
  private readonly slot: RunSlot<ShareRun<K, V>>;
  private readonly startNotice: StartNotice;
  private topics: readonly string[] = [];
  /** Whether `poll`, an iterator or `run` is waiting for records. */
  private isPolling = false;
  private polledAtMs = 0;
  /** The current or last run, until the program reads in another way. */
  private lastRun: ShareRun<K, V> | undefined;
  /** A loop exited early, so processing of its last record may have failed. */
  private wasLeft = false;
  private gathering: Timer | undefined;
  private subscriptionCheck: Timer | undefined;
  private closing: Promise<void> | undefined;

  /** Connects when it subscribes. Throws a {@link KafkaError} of code INVALID_ARGUMENT. */
  constructor(env: Env, options: ShareConsumerOptions<K, V>) {
    if ('autoOffsetReset' in options && options.autoOffsetReset !== undefined)
      throw invalidArgument(NO_AUTO_OFFSET_RESET);
    warnOfUnknown(env.log, 'a share consumer', options, SHARE_CONSUMER_OPTIONS);
    this.settings = shareConsumerSettings(options);
    this.env = env;
    this.cluster = new Cluster(env, options);
    this.memberId = newMemberId(env.random);
    this.options = options;
    this.slot = new RunSlot(env.log);
    this.startNotice = new StartNotice(env, options);
    this.leases = new Leases(() => this.deliveries.condition.notifyAll());
    const { groupId, maxPollIntervalMs, clientRack } = this.settings;
    this.member = new ShareMember({
      groupId,
      memberId: this.memberId,
      rack: clientRack === '' ? null : clientRack,
    });
    this.heartbeats = new Heartbeats(this.cluster, {
      groupId,
      maxPollIntervalMs,
      member: this.member,
      ask: (body) => this.query(body),
      isWaiting: () => this.isPolling,
      onChange: () => this.memberChanged(),
    });
    const isReading = (): boolean => this.isPolling || this.nowMs - this.polledAtMs < maxPollIntervalMs;
    this.deliveries = new Deliveries(this.cluster, this.settings, this.member, isReading);
  }

  /** The subscribed topics. */
  get subscription(): readonly string[] {
    return this.topics;
  }

  /** The duration of record locks; undefined until a broker has reported it. */
  get acquisitionLockTimeoutMs(): number | undefined {
    return this.deliveries.fetcher.lockTimeoutMs;
  }

  /** Joins the group, or changes the subscription. Fetched records of other topics are released. */
  subscribe(topics: string | readonly string[], ...others: never[]): void {
    this.ensureOpen();
    refuseSeveralArguments([topics, ...others]);
    const wanted = [...topicNames(topics)];
    if (wanted.length === 0 || wanted.includes('')) {
      throw invalidArgument('subscribe needs a topic: specify at least one, or use unsubscribe()');
    }
    this.topics = wanted;
    this.cluster.track(wanted);
    this.member.subscribe(wanted);
    if (this.lastRun?.stoppedAtMs === undefined) this.deliveries.keepOnly(wanted);
    this.heartbeats.wake();
    this.subscriptionCheck?.cancel();
    const { groupId } = this.settings;
    this.subscriptionCheck = checkSubscriptionLater(this.cluster, this.member, { groupId, topics: wanted });
  }

  /**
   * Leaves the group and releases records that were fetched but not returned. Returned records can still be
   * acknowledged, and running handlers finish.
   */
  async unsubscribe(): Promise<void> {
    this.ensureOpen();
    this.topics = [];
    this.subscriptionCheck?.cancel();
    this.deliveries.keepOnly([]);
    this.send(true);
    try {
      await Promise.all([this.leave(), this.deliveries.settled()]);
    } catch (error) {
      if (!(error instanceof KafkaError) || !error.retriable) throw error;
      // The coordinator removes the member anyway when its session times out.
      this.env.log.info(`could not leave group ${this.settings.groupId}: ${error.message}`);
    }
  }

  /**
   * Resolves to up to `maxPollRecords` records, in offset order per partition, or to none on timeout. Extra
   * records of a `batch_optimized` fetch wait for the next call. Previously returned records are accepted
   * (`implicit`) or must have been acknowledged (`explicit`). Renewed records are returned again before any
   * others.
   */
  async poll(options: SharePollOptions = {}): Promise<ConsumerRecord<K, V>[]> {
    warnOfUnknown(this.env.log, 'poll', options, POLL_OPTIONS);
    const { timeoutMs = POLL_TIMEOUT_MS, signal } = options;
    checkTimeout(timeoutMs);
    return this.receive(this.settings.maxPollRecords, timeoutMs, signal, () => this.send(true));
  }

  /** Iterates over records, like {@link records}. */
  [Symbol.asyncIterator](): AsyncGenerator<ConsumerRecord<K, V>, void> {
    return this.records();
  }

  /**
   * Iterates over records until the consumer is closed. In `implicit` mode, requesting the next record
   * accepts the previous one. If the loop exits through `break` or an error, its last record is not accepted:
   * the next read or `close` releases it for redelivery.
   */
  async *records(
    options: { readonly signal?: AbortSignal } = {},
  ): AsyncGenerator<ConsumerRecord<K, V>, void> {
    while (this.closing === undefined) {
      const next = this.receive(1, MAX_TIMER_MS, options.signal, () => this.gather());
      // Closing the consumer ends the loop without an error, as with `Consumer`.
      const records = await next.catch((error: unknown) => {
        if (isKafkaError(error, 'CLOSED')) return [];
        throw error;
      });
      let isFinished = false;
      try {
        yield* records;
        isFinished = true;
      } finally {
        if (!isFinished) this.wasLeft = true;
      }
    }
  }

  /**
   * Calls the handler for each record, up to `concurrency` at a time, and renews the record's lock meanwhile. A record is
   * accepted when its handler returns, and released or rejected (`onError`) when it throws. Resolves after `stop()`,
   * `close()` or the option `signal`; rejects with an error of the consumer that is not retriable.
   */
  async run(handler: RecordHandler<K, V>, options: ShareRunOptions = {}): Promise<void> {
    this.ensureOpen();
    checkHandler(handler);
    const runSettings = shareRunSettings(options);
    const { cluster, settings, member, deliveries } = this;
    const feed = {
      cluster,
      options: this.options,
      settings,
      member,
      deliveries,
      onEnd: () => this.endReading(),
    };
    await this.slot.occupy(() => {
      if (this.leases.hasRenewals || this.leases.isRenewalAsked) {
        throw invalidState('the consumer still holds renewed records: poll and acknowledge them before run');
      }
      this.beginReading();
      this.send(true);
      this.lastRun = new ShareRun(feed, handler, runSettings);
      return this.lastRun;
    });
  }

  /**
   * Ends the run: releases the records that no handler has begun, waits for the handlers and sends their
   * acknowledgements. Within a handler it resolves at once. The consumer stays in its group.
   */
  stop(): Promise<void> {
    return this.slot.outside(this.slot.stop());
  }

  /**
   * Acknowledges a returned record (`explicit` mode only). Every type, including `renew`, is sent with the
   * next poll or commit. Throws INVALID_STATE if the record is not awaiting acknowledgement, and
   * INVALID_ARGUMENT for an unknown type.
   */
  acknowledge(record: RecordPosition, type: AcknowledgeType = 'accept'): void {
    this.ensureOpen();
    if (this.slot.isActive) {
      throw invalidState(
        'run acknowledges records itself: return from the handler to accept one, or throw and let onError release or reject it',
      );
    }
    if (this.settings.acknowledgementMode === 'implicit') {
      throw invalidState("acknowledge needs acknowledgementMode: 'explicit'");
    }
    this.leases.acknowledge(record, type);
  }

  /**
   * Sends all pending acknowledgements; in `implicit` mode it first accepts all returned records. Resolves to
   * their results and those of acknowledgements already in flight. Rejects with TIMED_OUT if the brokers do
   * not respond in time.
   */
  async commit(options: ShareCommitOptions = {}): Promise<AcknowledgementResult[]> {
    this.ensureOpen();
    const { timeoutMs = this.cluster.settings.apiTimeoutMs, signal } = options;
    checkTimeout(timeoutMs);
    signal?.throwIfAborted();
    // A poll that has not returned yet may have taken records which the program has not seen.
    if (this.settings.acknowledgementMode === 'implicit' && !this.isPolling) this.leases.settleAll('accept');
    this.wasLeft = false;
    this.send(true);
    const settled = this.deliveries.settled();
    const results = await unlessAborted(this.within(settled, timeoutMs, 'acknowledgements'), signal);
    return results.filter(({ offsets }) => offsets.length > 0);
  }

  metrics(): ShareConsumerMetrics {
    return {
      clientId: this.cluster.settings.clientId,
      isClosed: this.closing !== undefined,
      ...this.deliveries.counts,
    };
  }

  /**
   * Stops a run, sends pending acknowledgements, releases all other records and leaves the group. If a broker
   * is not reached within `timeoutMs` (default 30 s), the locks and the session on that broker are left to
   * expire.
   */
  close(options: { readonly timeoutMs?: number } = {}): Promise<void> {
    this.closing ??= this.end(options.timeoutMs ?? CLOSE_TIMEOUT_MS);
    return this.slot.outside(this.closing);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.close();
  }

  private async receive(
    max: number,
    timeoutMs: number,
    signal: AbortSignal | undefined,
    sendOff: () => void,
  ): Promise<ConsumerRecord<K, V>[]> {
    this.ensureOpen();
    signal?.throwIfAborted();
    this.beginReading();
    try {
      // Send renewals before returning buffered records, because renewed records come first.
      if (this.leases.isRenewalAsked) this.send(true);
      return await this.waitForRecords(max, timeoutMs, signal, sendOff);
    } catch (error) {
      if (this.closing === undefined) this.send(true);
      throw error;
    } finally {
      this.endReading();
    }
  }

  private beginReading(): void {
    this.ensureOpen();
    if (this.isPolling) throw invalidState('another call is already waiting for records');
    if (this.topics.length === 0)
      throw invalidState('the share consumer has no subscription: call subscribe first');
    this.finishPrevious();
    if (this.lastRun !== undefined) this.deliveries.keepOnly(this.topics);
    this.lastRun = undefined;
    this.isPolling = true;
    this.heartbeats.polled();
  }

  private endReading(): void {
    this.deliveries.fetcher.unwant();
    this.heartbeats.polled();
    this.polledAtMs = this.nowMs;
    this.isPolling = false;
  }

  private async waitForRecords(
    max: number,
    timeoutMs: number,
    signal: AbortSignal | undefined,
    sendOff: () => void,
  ): Promise<ConsumerRecord<K, V>[]> {
    const { deliveries, leases } = this;
    const { maxPollRecords: maxRecords, fetchMaxWaitMs: maxWaitMs, acquireMode } = this.settings;
    const demand = {
      maxRecords,
      minBytes: this.settings.fetchMinBytes,
      maxWaitMs,
      isRecordLimit: acquireMode === 'record_limit',
    };
    const endMs = this.nowMs + timeoutMs;
    for (let hasWaited = false; ; hasWaited = true) {
      this.ensureOpen();
      deliveries.throwFailure();
      const records = leases.hasRenewals
        ? leases.takeRenewed(max)
        : deliveries.take(max, (record, { batch }) => leases.give(record, batch));
      if (records.length > 0) {
        sendOff();
        return records;
      }
      // Records whose locks are being renewed come first, so fetch no others.
      this.send(leases.hasRenewals);
      if (!leases.hasRenewals && deliveries.queue.isEmpty) deliveries.fetcher.want(demand);
      const leftMs = endMs - this.nowMs;
      // A loop of polls without a timeout must not block the event loop, or no response would ever be read.
      if (leftMs <= 0 && hasWaited) return [];
      await deliveries.condition.wait(Math.min(MAX_TIMER_MS, Math.max(0, leftMs)), signal);
    }
  }

  private finishPrevious(): void {
    const { wasLeft } = this;
    this.wasLeft = false;
    if (this.settings.acknowledgementMode === 'implicit') {
      this.leases.settleAll(wasLeft ? 'release' : 'accept');
      return;
    }
    const forgotten = this.leases.unacknowledged();
    if (forgotten === undefined) return;
    const { topic, partition, offset } = forgotten;
    throw invalidState(
      `${topic}-${partition} at offset ${offset} is not acknowledged: acknowledge every record before asking for more`,
    );
  }

  /** Queues the collected acknowledgements for sending. */
  private send(isUrgent: boolean): void {
    this.gathering?.cancel();
    this.gathering = undefined;
    this.deliveries.send(this.leases.collect(), isUrgent);
  }

  /** Sends acknowledgements after a short delay, to batch them. */
  private gather(): void {
    if (!this.leases.hasAcknowledged) return;
    this.gathering ??= this.env.timers.after(GATHER_MS, () => this.send(true));
  }

  private memberChanged(): void {
    this.startNotice.check(this.member, this.topics);
    this.deliveries.fetcher.pump();
    this.deliveries.condition.notifyAll();
  }

  private async leave(): Promise<void> {
    const leaveRequest = this.member.leave();
    if (leaveRequest !== undefined) await this.query(leaveRequest);
  }

  private async end(timeoutMs: number): Promise<void> {
    this.deliveries.condition.notifyAll();
    this.subscriptionCheck?.cancel();
    this.startNotice.close();
    // Send only explicit outcomes: in implicit mode the returned records may not have been processed.
    this.send(true);
    try {
      await this.within(this.closeGracefully(), timeoutMs, 'the brokers');
    } catch (error) {
      if (!(error instanceof KafkaError)) throw error;
      this.env.log.warn('a share consumer closed without notifying all brokers', {
        error: error.message,
      });
    } finally {
      this.slot.abandon();
      this.cluster.close();
      // After a timeout, acknowledgements that were never sent are reported as failed.
      void this.deliveries.close();
    }
  }

  private async closeGracefully(): Promise<void> {
    if (this.slot.isActive) await this.slot.stop();
    await Promise.all([this.deliveries.close(), this.heartbeats.stop()]);
    await this.leave();
  }

  private async query(body: ReturnType<ShareMember['expire']>): Promise<ShareHeartbeatResult> {
    const coordinator = { coordinator: 'group', key: this.settings.groupId } as const;
    try {
      return await this.cluster.request(coordinator, HEARTBEAT, body, { versions: HEARTBEAT_VERSIONS });
    } catch (error) {
      if (!isKafkaError(error, 'UNSUPPORTED')) throw error;
      const remedy =
        "add share to the brokers' group.coordinator.rebalance.protocols; Apache Kafka supports it from 4.2";
      throw new KafkaError('UNSUPPORTED', `${error.message}: ${remedy}`, { cause: error });
    }
  }

  private async within<T>(work: Promise<T>, timeoutMs: number, what: string): Promise<T> {
    const done = new AbortController();
    const late = pause(this.env.timers, Math.min(MAX_TIMER_MS, Math.max(0, timeoutMs)), done.signal).then(
      () => {
        const message = `no response from ${what} in ${timeoutMs} ms${this.cluster.likelyCause}`;
        throw new KafkaError('TIMED_OUT', message, { retriable: true });
      },
    );
    try {
      return await Promise.race([work, late]);
    } finally {
      late.catch(() => undefined);
      done.abort();
    }
  }

  private get nowMs(): number {
    return this.env.clock.monotonicMs();
  }

  private ensureOpen(): void {
    if (this.closing !== undefined) throw new KafkaError('CLOSED', 'the share consumer is closed');
  }
}

type ShareHeartbeatResult = Parameters<ShareMember['accepted']>[0];

function checkTimeout(timeoutMs: number): void {
  if (Number.isNaN(Number(timeoutMs)))
    throw invalidArgument(`timeoutMs is ${timeoutMs}: specify a number of milliseconds`);
}
