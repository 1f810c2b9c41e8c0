import { RepeatedError } from '../../base/repeated-error.ts';
import type { Clock } from '../../env/clock.ts';
import type { Log } from '../../env/log.ts';
import type { Random } from '../../env/random.ts';
import type { Timer, Timers } from '../../env/timers.ts';
import type { EventBody, EventRecorder } from '../../events/event.ts';
import { ErrorCode } from '../../wire/kafka/errors.ts';
import type { TopicPartition } from '../../wire/kafka/topic-partition.ts';
import type { WaitingDeletion } from '../../wire/kafka/waiting-deletions.ts';
import type { AlterPartitionCommand, AlterPartitionResult } from '../metadata/alter-partition.ts';
import type { ControlledShutdownResult } from './controlled-shutdown.ts';
import type { ControllerContext } from './controller-context.ts';
import { ControllerCounts } from './controller-counts.ts';
import { ControllerTerm, type ProducerIdAllocation } from './controller-term.ts';
import { type ControllerEvent, EventQueue } from './event-queue.ts';
import type { FeatureOutcome, FeatureUpdate } from './feature-updates.ts';
import { type ElectionOutcome, type ElectionType, notElected } from './leader-elections.ts';
import type { BrokerChannel, ControllerStore, Election, ReplicaEndsPort, TopicDefaults } from './ports.ts';
import type { OngoingReassignment, ReassignmentOutcome, ReassignmentRequest } from './reassignments.ts';
import type { ControllerProtocol } from './term-dependencies.ts';
import { WatchSlot } from './watch-slot.ts';

export interface ControllerOptions {
  env: { clock: Clock; timers: Timers; random: Random; log: Log };
  brokerId: number;
  store: ControllerStore;
  channel: BrokerChannel;
  events: EventRecorder;
  replicaEnds: ReplicaEndsPort;
  /** `delete.topic.enable`. */
  deleteTopicEnable: boolean;
  topicDefaults: () => TopicDefaults;
  /** The current `streamkeeper.replica.recovery.wait.ms`; infinite without a limit. */
  recoveryWaitMs: () => number;
  protocol: ControllerProtocol;
  /** A topic's id in this broker's metadata cache. Undefined or the zero UUID if there is none. */
  knownTopicId: (topic: string) => string | undefined;
  /** Whether this broker's last shutdown was clean. */
  hasStoppedCleanly: boolean;
  /** The leader epoch of a topic's new partitions. The default is 0. */
  firstLeaderEpoch?: ((topic: string) => number) | undefined;
  /** `auto.leader.rebalance.enable` and related settings. Null if disabled. */
  autoBalance: { intervalMs: number; percentage: number } | null;
  /** Registers this broker again after its session was lost. */
  registerBroker: () => Promise<void>;
}

const retryMs = 1000;
/** Delay from the controller election to the first leader balance check. */
const firstBalanceMs = 5000;

/**
 * Takes part in the controller election, and runs the controller while this broker holds the role.
 *
 * States: idle -> (start) follower or active; follower -> active when `/controller` is deleted and this
 * broker creates it first; active -> follower when another controller appears, a conditional write fails, or
 * the session is lost; any -> stopped. A term that fails for another reason deletes `/controller`, so that a
 * new election is held after a pause.
 *
 * Events run one at a time, in order. Watches and responses from an earlier term are ignored.
 */
export class Controller {
  readonly counts: ControllerCounts;
  readonly #options: ControllerOptions;
  readonly #queue: EventQueue;
  readonly #log: Log;
  #term: ControllerTerm | null = null;
  #activeControllerId: number | null = null;
  #controllerWatch: WatchSlot;
  #retry: Timer | null = null;
  #balance: Timer | null = null;
  #registered = true;
  readonly #registrationError = new RepeatedError();
  #stopped = false;

  constructor(options: ControllerOptions) {
    this.#options = options;
    this.counts = new ControllerCounts(options.env.clock);
    this.#log = options.env.log;
    this.#queue = new EventQueue((event, error) => this.#eventFailed(event, error));
    this.#controllerWatch = this.#newControllerWatch();
  }

  /** The controller's broker id, as last seen by this broker. */
  get activeControllerId(): number | null {
    return this.#activeControllerId;
  }

  get isActive(): boolean {
    return this.#term !== null;
  }

  /** This broker's controller epoch. Null if it is not the controller. */
  get epoch(): number | null {
    return this.#term?.context.epoch ?? null;
  }

  /** The controller state, read-only. Undefined if this broker is not the controller. */
  get context(): ControllerContext | undefined {
    return this.#term?.context;
  }

  get queuedEvents(): number {
    return this.#queue.size;
  }

  /** Whether a topic is being deleted. False if this broker is not the controller. */
  isTopicQueuedForDeletion(topic: string): boolean {
    return (this.#term?.context.topics.get(topic)?.deletion ?? 'none') !== 'none';
  }

  /** See {@link BrokerChannel.delivered}. */
  commandsDelivered(brokerId: number, timeoutMs: number): Promise<void> {
    return this.#options.channel.delivered(brokerId, timeoutMs);
  }

  /** The topic deletions that wait for offline brokers. Empty if this broker is not the controller. */
  waitingDeletions(): WaitingDeletion[] {
    return this.#term?.deletion.waiting() ?? [];
  }

  /** Completes the deletions that wait only for these brokers. Returns false if this broker is not the controller. */
  retireBrokers(brokerIds: readonly number[]): Promise<boolean> {
    const run = async (term: ControllerTerm): Promise<boolean> => {
      await term.brokersChanged();
      await term.deletion.retire(new Set(brokerIds));
      return true;
    };
    return this.#ask('retire brokers', run, { elsewhere: false, failed: false });
  }

  /** Joins the election. The broker must be registered. */
  start(): void {
    this.#queue.put('startup', () => this.#elect());
  }

  /** Ends any current term. `/controller` is deleted when the session closes. */
  async stop(): Promise<void> {
    this.#stopped = true;
    this.#retry?.cancel();
    await this.#queue.close();
    this.#resign('shutdown');
  }

  /** Called when the session expires. Another broker may be elected at any moment. */
  sessionLost(): void {
    this.#queue.clear();
    this.#controllerWatch = this.#newControllerWatch();
    this.#registered = false;
    this.#queue.put('session lost', async () => {
      this.#activeControllerId = null;
      this.#resign('session-expired');
    });
  }

  /** Called when a new session is established. */
  sessionRenewed(): void {
    this.#queue.put('register and elect again', () => this.#elect());
  }

  /** Handles AlterPartition. Returns NOT_CONTROLLER if this broker is not the controller. */
  alterPartition(command: AlterPartitionCommand): Promise<AlterPartitionResult> {
    const failed = (errorCode: ErrorCode) => ({ errorCode, partitions: [] });
    return this.#ask('AlterPartition', (term) => term.alterPartition(command), {
      elsewhere: failed(ErrorCode.NOT_CONTROLLER),
      failed: failed(ErrorCode.UNKNOWN_SERVER_ERROR),
    });
  }

  /** Handles ControlledShutdown. Returns STALE_CONTROLLER_EPOCH if this broker is not the controller. */
  controlledShutdown(brokerId: number, brokerEpoch: number): Promise<ControlledShutdownResult> {
    const failed = (errorCode: ErrorCode) => ({ errorCode, remaining: [] });
    return this.#ask('controlled shutdown', (term) => term.controlledShutdown(brokerId, brokerEpoch), {
      elsewhere: failed(ErrorCode.STALE_CONTROLLER_EPOCH),
      failed: failed(ErrorCode.UNKNOWN_SERVER_ERROR),
    });
  }

  /** Starts or cancels reassignments. Returns null if this broker is not the controller. */
  alterReassignments(requests: readonly ReassignmentRequest[]): Promise<ReassignmentOutcome[] | null> {
    const failed = requests.map(({ topic, partition }) => ({
      topic,
      partition,
      errorCode: ErrorCode.UNKNOWN_SERVER_ERROR,
      errorMessage: null,
    }));
    const run = (term: ControllerTerm) => term.alterReassignments(requests);
    return this.#ask<ReassignmentOutcome[] | null>('reassign', run, { elsewhere: null, failed });
  }

  /**
   * Lists reassignments in progress, for all partitions or the given ones. Returns null if this broker is not
   * the controller.
   */
  listReassignments(partitions: readonly TopicPartition[] | null): Promise<OngoingReassignment[] | null> {
    const run = (term: ControllerTerm) => term.listReassignments(partitions);
    return this.#ask<OngoingReassignment[] | null>('list reassignments', run, {
      elsewhere: null,
      failed: null,
    });
  }

  /** Handles ElectLeaders. Returns NOT_CONTROLLER for each partition if this broker is not the controller. */
  electLeaders(partitions: readonly TopicPartition[], type: ElectionType): Promise<ElectionOutcome[]> {
    const all = (errorCode: ErrorCode): ElectionOutcome[] =>
      partitions.map((each) => notElected(each, { errorCode, errorMessage: null }));
    return this.#ask('elect leaders', (term) => term.electLeaders(partitions, type), {
      elsewhere: all(ErrorCode.NOT_CONTROLLER),
      failed: all(ErrorCode.UNKNOWN_SERVER_ERROR),
    });
  }

  /** Changes finalized features. Returns null if this broker is not the controller. */
  updateFeatures(updates: readonly FeatureUpdate[]): Promise<FeatureOutcome[] | null> {
    const failed = updates.map(({ feature }) => ({
      feature,
      errorCode: ErrorCode.FEATURE_UPDATE_FAILED,
      errorMessage: null,
    }));
    const run = (term: ControllerTerm) => term.updateFeatures(updates);
    return this.#ask<FeatureOutcome[] | null>('update features', run, { elsewhere: null, failed });
  }

  /** Allocates a block of producer ids. Returns NOT_CONTROLLER if this broker is not the controller. */
  allocateProducerIds(brokerId: number, brokerEpoch: number): Promise<ProducerIdAllocation> {
    const failed = (errorCode: ErrorCode) => ({ errorCode, first: 0n, count: 0 });
    const run = (term: ControllerTerm) => term.allocateProducerIds(brokerId, brokerEpoch);
    return this.#ask<ProducerIdAllocation>('allocate producer ids', run, {
      elsewhere: failed(ErrorCode.NOT_CONTROLLER),
      failed: failed(ErrorCode.UNKNOWN_SERVER_ERROR),
    });
  }

  /**
   * Called when unclean election is enabled for a topic or (null) as the default, so offline partitions may
   * get a leader.
   */
  uncleanElectionsAllowed(topic: string | null): void {
    const term = this.#term;
    if (term === null) return;
    this.#queue.put('unclean elections allowed', async () => {
      if (this.#term === term) await term.uncleanElectionsAllowed(topic);
    });
  }

  /**
   * Queues a request as an event of the current term. Resolves to `elsewhere` if this broker is not the
   * controller by then, and to `failed` if the event throws.
   */
  #ask<T>(
    name: string,
    run: (term: ControllerTerm) => Promise<T>,
    fallbacks: { elsewhere: T; failed: T },
  ): Promise<T> {
    return new Promise((resolve) => {
      const event = async (): Promise<void> => {
        const term = this.#term;
        if (term === null) return resolve(fallbacks.elsewhere);
        try {
          resolve(await run(term));
        } catch (error) {
          resolve(this.#options.store.isControllerMoved(error) ? fallbacks.elsewhere : fallbacks.failed);
          throw error;
        }
      };
      this.#queue.put(name, event, () => resolve(fallbacks.elsewhere));
    });
  }

  /** Resolves when all events that have arrived are done. */
  idle(): Promise<void> {
    return this.#queue.idle();
  }

  /** Checks who the controller is, and tries to become it if there is none. */
  async #elect(): Promise<void> {
    const { store, brokerId, registerBroker } = this.#options;
    if (!this.#registered) {
      await registerBroker();
      this.#registered = true;
    }
    const previousController = this.#activeControllerId;
    const found = await store.election.controllerId(this.#controllerWatch.arm());
    this.#activeControllerId = found;
    // Apache's `KafkaController.elect` (3.9) mistakes its own leftover znode for an active controller,
    // leaving the cluster without one.
    const isLeft = found === brokerId && this.#term === null && (await store.election.abandon());
    if (found !== null && !isLeft) {
      if (found !== brokerId) this.#resign('replaced');
      return;
    }
    this.#resign('replaced');
    let won: Election;
    try {
      won = await store.election.register(brokerId);
    } catch (error) {
      if (!store.isControllerMoved(error)) throw error;
      this.#activeControllerId = await store.election.controllerId(this.#controllerWatch.arm());
      this.#log.debug('another broker was elected controller', { controller: this.#activeControllerId });
      return;
    }
    this.#options.events.record({
      type: 'controller-elected',
      cause: previousController === null ? 'no-controller' : 'controller-lost',
      controllerEpoch: won.epoch,
      controller: brokerId,
      previousController,
    });
    await this.#reign(won, previousController);
  }

  async #reign(won: Election, previousController: number | null): Promise<void> {
    const { env, brokerId } = this.#options;
    this.#log.info('elected controller', { epoch: won.epoch });
    const term = new ControllerTerm({
      ...this.#options,
      ...won,
      controllerId: brokerId,
      counts: this.counts,
      random: env.random,
      clock: env.clock,
      timers: env.timers,
      log: this.#log,
      enqueue: (name, run) => {
        this.#queue.put(name, async () => {
          if (this.#term === term) await run();
        });
      },
    });
    this.#term = term;
    this.#activeControllerId = brokerId;
    await term.start(previousController);
    this.#log.info('ready as controller', { epoch: won.epoch, topics: term.context.topics.size });
    this.#balanceLater(term, firstBalanceMs);
  }

  #balanceLater(term: ControllerTerm, delayMs: number): void {
    const { autoBalance, env } = this.#options;
    if (autoBalance === null) return;
    this.#balance = env.timers.after(delayMs, () => {
      this.#queue.put('balance leaders', async () => {
        if (this.#term !== term) return;
        await term.balanceLeaders(autoBalance.percentage);
        this.#balanceLater(term, autoBalance.intervalMs);
      });
    });
  }

  #resign(cause: Extract<EventBody, { type: 'controller-resigned' }>['cause']): void {
    if (this.#term === null) return;
    const { events, brokerId } = this.#options;
    const { epoch } = this.#term.context;
    this.#log.info('no longer controller', { epoch });
    events.record({ type: 'controller-resigned', cause, controllerEpoch: epoch, controller: brokerId });
    this.#term.close();
    this.#term = null;
    this.#balance?.cancel();
    this.#options.channel.setBrokers([]);
  }

  async #eventFailed(event: ControllerEvent, error: unknown): Promise<void> {
    if (this.#stopped) return;
    if (this.#options.store.isControllerMoved(error)) {
      this.#log.info('another controller has been elected', { event: event.name });
      this.#resign('replaced');
      this.#queue.put('look for the controller', () => this.#elect());
      return;
    }
    const nowMs = this.#options.env.clock.monotonicMs();
    const level = this.#registered ? 'error' : this.#registrationError.levelOf(error, nowMs);
    this.#log[level]('the controller failed', { event: event.name, error });
    await this.#giveUp();
  }

  /** Resigns as controller, and rejoins the election after a pause. */
  async #giveUp(): Promise<void> {
    const term = this.#term;
    this.#resign('error');
    this.#activeControllerId = null;
    this.#queue.clear();
    if (term !== null) {
      try {
        await this.#options.store.election.resign(term.context.epochZkVersion);
      } catch (error) {
        this.#log.error('cannot release /controller', { error });
      }
    }
    this.#retry?.cancel();
    this.#retry = this.#options.env.timers.after(retryMs, () => {
      this.#retry = null;
      this.#queue.put('elect again', () => this.#elect());
    });
  }

  #newControllerWatch(): WatchSlot {
    return new WatchSlot(() => {
      if (this.#retry === null) this.#queue.put('controller changed', () => this.#elect());
    });
  }
}
