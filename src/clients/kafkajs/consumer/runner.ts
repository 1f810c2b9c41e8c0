import { pause } from '../../../base/pause.ts';
import { hasType, isOfMembership, isRebalancing } from '../error-kinds.ts';
import {
  KafkaJSFetcherRebalanceError,
  KafkaJSNoBrokerAvailableError,
  KafkaJSNotImplemented,
} from '../errors.ts';
import { Limiter } from '../limiter.ts';
import { Bail, createRetrier, INITIAL_RETRY_TIME_MS, type Retrier } from '../retrier.ts';
import { BatchHandler } from './batch-handler.ts';
import type { ConsumerSettings, RunSettings } from './consumer-settings.ts';
import { GroupConsumer } from './group-consumer.ts';
import type { OffsetsToCommit } from './group-session.ts';
import { type Fetched, PartitionFetcher } from './partition-fetcher.ts';
import { partitionKey } from './tenures.ts';

const LAST_JOIN_MS = 5000;

/**
 * Drives a member: one loop for each broker, which fetches, has the batches worked on, and fetches again.
 *
 *     idle --start: joined--> running
 *     idle --start, stop before it has joined--> stopped
 *     running --the group rebalances--> running, joined again: the loops end for it, unless the member is cooperative
 *     running --something fails, again and again--> crashed: its owner hears of it
 *     running --stop--> stopped, once the batches under way are done; the group is left
 */
export class Runner {
  readonly group: GroupConsumer;
  private readonly settings: ConsumerSettings;
  private readonly run: RunSettings;
  private readonly retrier: Retrier;
  private readonly fetcher: PartitionFetcher;
  private readonly handler: BatchHandler;
  private readonly limiter: Limiter;
  private readonly onCrash: (error: unknown) => Promise<void>;
  /** Partitions whose batches are being worked on, as `topic partition`. */
  private readonly busy = new Set<string>();
  private running = false;
  private isStopped = false;
  /** From joining to leaving: offsets can be committed. */
  private isMember = false;
  /** The join under way. */
  private joining: Promise<void> | undefined;
  /** The joins of a cooperative member, which go on beside the loops. */
  private rebalancing: Promise<void> | undefined;
  /** What has ended the loops, or keeps the next ones from beginning. */
  private failure: { readonly error: unknown } | undefined;
  private loop: Promise<void> = Promise.resolve();
  private tellStopped: () => void = () => undefined;
  /** Aborted to end the fetches under way. */
  private round = new AbortController();
  /** Aborted when somebody who waits for something to fetch should look again. */
  private nudge = new AbortController();

  constructor(settings: ConsumerSettings, run: RunSettings, onCrash: (error: unknown) => Promise<void>) {
    this.settings = settings;
    this.run = run;
    this.onCrash = onCrash;
    this.retrier = createRetrier(settings.env, settings.retry);
    this.group = new GroupConsumer(settings, run);
    this.fetcher = new PartitionFetcher(settings, this.group);
    this.limiter = new Limiter(run.concurrency);
    this.handler = new BatchHandler(settings, run, this.group, {
      isRunning: () => this.running,
      heartbeat: () => this.heartbeat(),
    });
  }

  /** Whether handlers are at work, for whose end a stop waits. */
  get isAtWork(): boolean {
    return this.busy.size > 0;
  }

  /**
   * Resolves when the group has been joined, the crash that kept it from that been dealt with, or `stop` been called
   * meanwhile.
   */
  start(): Promise<void> {
    const stopped = new Promise<void>((resolve) => {
      this.tellStopped = resolve;
    });
    return Promise.race([this.begin(), stopped]);
  }

  /** Resolves when nothing is under way any more and the group has been left, as far as it can be reached. */
  async stop(): Promise<void> {
    this.isStopped = true;
    this.running = false;
    this.group.end();
    this.round.abort();
    this.nudge.abort();
    this.tellStopped();
    if (this.joining !== undefined) await this.joinedSoon(this.joining);
    else await this.loop;
    if (this.rebalancing !== undefined) await this.joinedSoon(this.rebalancing);
    await this.leave();
  }

  private async begin(): Promise<void> {
    try {
      await this.group.connect();
      await this.join();
    } catch (error) {
      if (!this.isStopped) await this.onCrash(error);
      return;
    }
    if (this.isStopped) {
      await this.leave();
      return;
    }
    this.running = true;
    this.loop = this.consume();
  }

  private async join(): Promise<void> {
    const joining = this.group.joinAndSync();
    this.joining = joining.catch(() => undefined);
    try {
      await joining;
      this.isMember = true;
    } finally {
      this.joining = undefined;
    }
  }

  /** A join waits for all members of the group. Who stops does not wait as long: the coordinator notices in time. */
  private async joinedSoon(joining: Promise<void>): Promise<void> {
    const over = new AbortController();
    const late = pause(this.settings.env.timers, LAST_JOIN_MS, over.signal).catch(() => undefined);
    await Promise.race([joining, late]);
    over.abort();
  }

  /** Something may be fetched now that could not be before. */
  wake(): void {
    this.nudge.abort();
    this.nudge = new AbortController();
  }

  /** Commits for users, tried again while it fails. Handlers that a stop waits for may do so. */
  async commitOffsets(offsets: { readonly topics: readonly OffsetsToCommit[] }): Promise<void> {
    if (!this.isMember) return;
    const commit = this.group.commitOf(offsets.topics);
    await this.retrier(async () => {
      try {
        await commit();
      } catch (error) {
        if (!this.isMember) return;
        throw error instanceof KafkaJSNotImplemented ? new Bail(error) : error;
      }
    });
  }

  private async leave(): Promise<void> {
    this.isMember = false;
    if (this.settings.isCooperative && this.run.autoCommit) {
      // What was left for after a join.
      await this.group.commitOffsets().catch((error: unknown) => {
        this.settings.logger
          .namespace('Runner')
          .warn('The last offsets were not committed', { error: String(error) });
      });
    }
    try {
      await this.group.leave();
    } catch (error) {
      this.settings.logger.namespace('Runner').debug('The group was not left', { error: String(error) });
    }
  }

  private async consume(): Promise<void> {
    while (this.running) {
      try {
        await this.retrier(() => this.consumeUntilFailure());
      } catch (error) {
        this.running = false;
        this.group.end();
        await this.leave();
        // Whoever stops this now has nothing to wait for: the crash is dealt with apart.
        if (!this.isStopped) void this.onCrash(error);
      }
    }
  }

  private async consumeUntilFailure(): Promise<void> {
    if (!this.running) return;
    const { logger, instrumentation, isCooperative } = this.settings;
    try {
      if (this.group.mustJoin && !isCooperative) await this.join();
      await this.fetchFromAll();
    } catch (error) {
      if (isCooperative && isOfMembership(error)) {
        // The member has taken note already. A coordinator that moves is given time.
        if (hasType(error, 'NOT_COORDINATOR_FOR_GROUP'))
          await pause(this.settings.env.timers, INITIAL_RETRY_TIME_MS);
      } else if (isRebalancing(error)) {
        const facts = this.group.memberFacts;
        const { message } = error as Error;
        logger.namespace('Runner').warn('The group is rebalancing, re-joining', { ...facts, error: message });
        instrumentation.emit(instrumentation.events.REBALANCING, facts);
        this.group.mustJoin = true;
      } else if (hasType(error, 'UNKNOWN_MEMBER_ID')) {
        logger
          .namespace('Runner')
          .error('The coordinator is not aware of this member, re-joining the group', {
            ...this.group.memberFacts,
            error: error.message,
          });
        this.group.takeNoteOf(error);
      } else if (error instanceof KafkaJSNotImplemented || error instanceof KafkaJSNoBrokerAvailableError) {
        throw new Bail(error);
      } else if (!(error instanceof KafkaJSFetcherRebalanceError)) throw error;
    }
  }

  /** Runs the loops of all brokers until one of them fails, then ends the others. */
  private async fetchFromAll(): Promise<void> {
    const nodeIds = this.settings.cluster.getNodeIds();
    if (nodeIds.length === 0) throw new KafkaJSNoBrokerAvailableError();
    const round = new AbortController();
    this.round = round;
    if (!this.running) return;
    if (this.failure !== undefined) round.abort();
    await Promise.all(
      nodeIds.map(async (nodeId) => {
        try {
          while (!round.signal.aborted) await this.fetchOnce(nodeId, nodeIds, round.signal);
        } catch (error) {
          this.fail(error);
        }
      }),
    );
    const { failure } = this;
    this.failure = undefined;
    if (failure !== undefined) throw failure.error;
  }

  private fail(error: unknown): void {
    this.failure ??= { error };
    this.round.abort();
    this.wake();
  }

  /** Where a cooperative member must join, it does so beside its work. */
  private rebalanceIfDue(): void {
    if (!this.settings.isCooperative || !this.group.mustJoin || !this.running || this.failure !== undefined)
      return;
    this.rebalancing ??= this.rebalance()
      .catch((error: unknown) => this.fail(error))
      .finally(() => {
        this.rebalancing = undefined;
      });
  }

  private async rebalance(): Promise<void> {
    const { logger, instrumentation } = this.settings;
    logger.namespace('Runner').info('The group is rebalancing, re-joining', this.group.memberFacts);
    instrumentation.emit(instrumentation.events.REBALANCING, this.group.memberFacts);
    await this.group.handOver();
    while (this.group.mustJoin && this.running) {
      await this.group.joinAndSync();
      this.wake();
      await this.group.handOver();
    }
  }

  private async fetchOnce(nodeId: number, nodeIds: readonly number[], signal: AbortSignal): Promise<void> {
    const { instrumentation, cluster, env, maxWaitMs } = this.settings;
    const current = cluster.getNodeIds();
    if (
      current.length > 0 &&
      (current.length !== nodeIds.length || nodeIds.some((id) => !current.includes(id)))
    ) {
      throw new KafkaJSFetcherRebalanceError();
    }
    if (this.group.mustJoin && !this.settings.isCooperative) throw new KafkaJSFetcherRebalanceError();
    this.rebalanceIfDue();
    const startMs = env.clock.nowMs();
    instrumentation.emit(instrumentation.events.FETCH_START, { nodeId });
    const nudge = this.nudge.signal;
    const batches = await this.fetcher.fetch(nodeId, this.busy, signal);
    if (batches === undefined && !signal.aborted)
      await pauseUnless(nudge, () => pause(env.timers, maxWaitMs, nudge));
    instrumentation.emit(instrumentation.events.FETCH, {
      // kafkajs has not counted them since it has several loops, and keeps the field.
      numberOfBatches: 0,
      duration: env.clock.nowMs() - startMs,
      nodeId,
    });
    if (signal.aborted) return;
    if (batches === undefined || batches.length === 0) await this.heartbeat();
    else await this.work(batches);
  }

  private async work(batches: readonly Fetched[]): Promise<void> {
    const keys = batches.map(({ batch }) => partitionKey(batch.topic, batch.partition));
    for (const key of keys) this.busy.add(key);
    try {
      const outcomes = await Promise.allSettled(
        batches.map((batch) => this.limiter.run(() => this.handler.handle(batch))),
      );
      const failed = outcomes.find((outcome) => outcome.status === 'rejected');
      if (failed !== undefined) throw failed.reason;
    } finally {
      for (const key of keys) this.busy.delete(key);
    }
  }

  private async heartbeat(): Promise<void> {
    try {
      await this.group.heartbeat();
      this.rebalanceIfDue();
    } catch (error) {
      if (isRebalancing(error) && this.run.autoCommit) await this.group.commitOffsets();
      throw error;
    }
  }
}

/** Waits; being nudged is no failure. */
async function pauseUnless(nudge: AbortSignal, wait: () => Promise<void>): Promise<void> {
  try {
    await wait();
  } catch (error) {
    if (!nudge.aborted) throw error;
  }
}
