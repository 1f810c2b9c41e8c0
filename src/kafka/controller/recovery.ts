import { groupBy } from '../../base/collections.ts';
import { unlessMalformed } from '../../base/malformed-error.ts';
import type { Timer } from '../../env/timers.ts';
import { noLeader } from '../metadata/model.ts';
import {
  type LogCondition,
  type PartitionContext,
  partitionName,
  type Replica,
  type Unverified,
} from './controller-context.ts';
import type { Machines } from './machines.ts';
import type { BrokerReplicaEnd } from './ports.ts';
import { askForEnds } from './recovery-elections.ts';
import type { TermDependencies } from './term-dependencies.ts';

/** How often the replicas of a waiting partition are asked again while the same brokers are live. */
const COMPARE_INTERVAL_MS = 5_000;
const MAX_LOGGED_PARTITIONS = 20;

const WAITS_FOR_REPLICAS =
  'partitions wait for their other replicas, because the running in-sync replicas may have lost records. ' +
  'Start the missing brokers. After streamkeeper.replica.recovery.wait.ms, the best running replica leads';
const WAITS_FOR_OPERATOR =
  'partitions have no leader, because the running in-sync replicas have lost their logs. ' +
  'Start the missing brokers, restore the disk, or run the election command that streamkeeper doctor prints';

type UnverifiedReplica = Replica & Unverified;

export interface RecoveryHooks {
  /** Handles the broker changes whose events may still be queued. */
  checkBrokers(): Promise<void>;
  elected(partitions: readonly PartitionContext[]): Promise<void>;
}

/**
 * Tracks the ISR members whose logs may lack committed records (`ControllerContext.unverified`). Such a member
 * takes no part in ordinary elections, and stays in the ISR until one of two things happens:
 *
 * - A leader with a complete log responds. A registration is not enough, because it outlasts a dead host.
 * - The partition has no such leader, and `chooseLeader` picks one from the ends of the logs.
 */
export class Recovery {
  readonly #machines: Machines;
  readonly #term: TermDependencies;
  readonly #hooks: RecoveryHooks;
  /** The broker epochs whose restarts have been handled. Null if the previous controller did not store them. */
  #settled: ReadonlyMap<number, number> | null;
  /** At the start of the term: the leaders that have restarted since their election. */
  readonly #restartedLeaders: Replica[] = [];
  /** The last message about each waiting partition, which is logged only when it changes. */
  #logged = new Map<PartitionContext, string>();
  #timer: Timer | undefined;
  #isAsking = false;

  constructor(machines: Machines, term: TermDependencies, hooks: RecoveryHooks) {
    this.#machines = machines;
    this.#term = term;
    this.#hooks = hooks;
    this.#settled = term.settledEpochs;
  }

  /** Reads what brokers reported about their logs before they registered. Call it before they get roles. */
  async readReports(brokerIds: ReadonlySet<number>): Promise<void> {
    const { context, clock } = this.#machines;
    const conditionOf = await this.#reported(brokerIds);
    const sinceMs = clock.monotonicMs();
    for (const replica of context.replicasOn(brokerIds)) {
      const { leadership, assignment } = replica.partition;
      const matters = assignment.replicas.length > 1 && leadership?.isr.includes(replica.brokerId) === true;
      const condition = matters ? conditionOf(replica) : 'complete';
      if (condition === 'complete') context.setVerified(replica);
      else context.setUnverified(replica, { condition, sinceMs });
    }
  }

  /**
   * At the start of the term, finds the ISR members that restarted while no controller saw it. Apache's brokers
   * report nothing about their logs, so a member that has kept running is preferred. `writtenZxid` is the last
   * write of the state.
   */
  findRestarts(partition: PartitionContext, writtenZxid: number): void {
    const { context, clock } = this.#machines;
    const { leadership, assignment } = partition;
    if (leadership === null || assignment.replicas.length === 1) return;
    const members = leadership.isr.filter((id) => context.mayLead(id, partition));
    const least = Math.min(...members.map((id) => this.#restartEvidence(id, writtenZxid)));
    for (const brokerId of members.filter((id) => this.#restartEvidence(id, writtenZxid) > least))
      context.setUnverified(
        { partition, brokerId },
        { condition: 'restarted', sinceMs: clock.monotonicMs() },
      );
    const { leader } = leadership;
    if (!context.brokers.has(leader)) return;
    if (!context.mayLead(leader, partition) || least > 0)
      this.#restartedLeaders.push({ partition, brokerId: leader });
  }

  /**
   * Starts the state machines, and lets no restarted leader continue in its epoch: two histories within one
   * epoch could not be distinguished. Apache's `KafkaController.onControllerFailover` (3.9) lets it continue.
   */
  async startMachines(): Promise<void> {
    const { context, events, partitions, replicas } = this.#machines;
    const leaders = this.#restartedLeaders
      .splice(0)
      .filter(({ partition }) => partition.topic.deletion === 'none');
    const hasSuccessor = ({ partition }: Replica): boolean =>
      partition.leadership?.isr.some((id) => context.mayLead(id, partition)) === true;
    const resigning = leaders.filter((leader) => !hasSuccessor(leader));
    events.setRestarted(leaders);
    await partitions.reelect(leaders.filter(hasSuccessor).map(({ partition }) => partition));
    await replicas.startup(resigning);
    await partitions.startup();
    events.setRestarted([]);
    await this.brokersHandled();
  }

  /** Removes the unverified members from the ISRs that a broker leads. They rejoin when they have caught up. */
  async leaderResponded(leader: number): Promise<void> {
    const { context, events, replicas } = this.#machines;
    const leaving = this.#unverified().filter(
      ({ partition }) => partition.leadership?.leader === leader && context.mayLead(leader, partition),
    );
    if (leaving.length === 0) return;
    for (const replica of leaving) context.setVerified(replica);
    events.setRestarted(leaving);
    await replicas.move(leaving, 'offline');
    events.setRestarted([]);
    await replicas.move(
      leaving.filter(({ brokerId, partition }) => context.isOnline(brokerId, partition)),
      'online',
    );
    await this.#settle();
  }

  /** The leaders whose response {@link leaderResponded} still needs. */
  get unconfirmedLeaders(): Replica[] {
    const { context } = this.#machines;
    return [...new Set(this.#unverified().map(({ partition }) => partition))]
      .map((partition) => ({ partition, brokerId: partition.leadership?.leader ?? noLeader }))
      .filter(({ partition, brokerId }) => context.mayLead(brokerId, partition));
  }

  /** Call it when the ISRs reflect the registered brokers. */
  async brokersHandled(): Promise<void> {
    await this.#settle();
    this.compareLogs();
  }

  /** Asks the replicas of the waiting partitions for the ends of their logs, and queues the elections. */
  compareLogs(): void {
    this.#timer?.cancel();
    const asked = new Map(this.#waiting().map(({ partition }) => [partition, this.#situation(partition)]));
    if (this.#isAsking || asked.size === 0) return;
    this.#isAsking = true;
    const asking = askForEnds(this.#machines, [...asked.keys()], 'where-needed');
    const enqueue = (): void =>
      this.#term.enqueue('logs compared', async () => this.#elect(asked, await asking));
    asking.then(enqueue, enqueue);
  }

  close(): void {
    this.#timer?.cancel();
  }

  async #elect(
    asked: ReadonlyMap<PartitionContext, string>,
    ends: ReadonlyMap<PartitionContext, readonly BrokerReplicaEnd[]>,
  ): Promise<void> {
    const { context, partitions, clock, timers, recoveryWaitMs } = this.#machines;
    // A broker withdraws a report when it learns that the replica leads or has left the ISR, which can be after
    // this controller has read it.
    const conditionOf = await this.#reported(new Set(this.#waiting().map(({ brokerId }) => brokerId)));
    await this.#hooks.checkBrokers();
    const isCurrent = ({ partition }: Replica): boolean =>
      asked.get(partition) === this.#situation(partition);
    const current = this.#waiting().filter(isCurrent);
    for (const replica of current) if (conditionOf(replica) === 'complete') context.setVerified(replica);
    const decidedMs = clock.monotonicMs();
    const compared = [...new Set(current.map(({ partition }) => partition))];
    await this.#hooks.elected(
      await partitions.moveOnline(compared, { kind: 'offline', allowUnclean: false, ends }),
    );
    this.#isAsking = false;
    const waiting = this.#waiting();
    if (!waiting.every(isCurrent)) return this.compareLogs();
    this.#logWaiting(waiting);
    if (waiting.length === 0) return;
    const delayMs = waiting
      .map(({ sinceMs }) => Math.ceil(sinceMs + recoveryWaitMs() - decidedMs))
      .reduce((min, leftMs) => (leftMs > 0 ? Math.min(min, leftMs) : min), COMPARE_INTERVAL_MS);
    this.#timer = timers.after(delayMs, () =>
      this.#term.enqueue('compare logs', async () => this.compareLogs()),
    );
  }

  #logWaiting(waiting: readonly UnverifiedReplica[]): void {
    const { context, log, recoveryWaitMs } = this.#machines;
    const before = this.#logged;
    this.#logged = new Map();
    for (const [partition, members] of groupBy(waiting, (replica) => replica.partition)) {
      const areAllLost = members.every(({ condition }) => condition === 'lost');
      this.#logged.set(partition, areAllLost ? WAITS_FOR_OPERATOR : WAITS_FOR_REPLICAS);
    }
    for (const message of [WAITS_FOR_REPLICAS, WAITS_FOR_OPERATOR]) {
      const added = [...this.#logged.keys()].filter(
        (each) => this.#logged.get(each) === message && before.get(each) !== message,
      );
      if (added.length === 0) continue;
      const missing = added.flatMap((each) =>
        each.assignment.replicas.filter((id) => !context.isOnline(id, each)),
      );
      const fields = {
        count: added.length,
        partitions: added.slice(0, MAX_LOGGED_PARTITIONS).map(partitionName),
        missingBrokers: [...new Set(missing)],
      };
      if (message === WAITS_FOR_OPERATOR) log.error(message, fields);
      else
        log.warn(message, {
          waitMs: Number.isFinite(recoveryWaitMs()) ? recoveryWaitMs() : 'unlimited',
          ...fields,
        });
    }
  }

  #unverified(): UnverifiedReplica[] {
    return [...this.#machines.context.unverified]
      .filter(([{ topic }]) => topic.deletion === 'none')
      .flatMap(([partition, members]) =>
        Array.from(members, ([brokerId, found]) => ({ partition, brokerId, ...found })),
      );
  }

  /** The online unverified members of partitions without a leader. */
  #waiting(): UnverifiedReplica[] {
    const { context } = this.#machines;
    return this.#unverified().filter(
      ({ partition, brokerId }) => partition.phase === 'offline' && context.isOnline(brokerId, partition),
    );
  }

  /** Changes when the reported ends of a partition's logs may be outdated or incomplete. */
  #situation(partition: PartitionContext): string {
    const { context } = this.#machines;
    const brokerEpochs = context.onlineReplicas(partition).map((id) => context.brokers.get(id)?.epoch);
    return `${partition.leadership?.leaderEpoch} ${brokerEpochs}`;
  }

  /** The result is `in-doubt` for a broker that is not among `brokerIds`. */
  async #reported(brokerIds: ReadonlySet<number>): Promise<(replica: Replica) => LogCondition> {
    const reports = new Map<number, (name: string) => LogCondition>();
    await Promise.all(
      Array.from(brokerIds, async (id) => {
        const report = await unlessMalformed(this.#term.store.brokers.logs(id));
        const [lost, inDoubt] = [new Set(report?.lost), new Set(report?.unverified)];
        reports.set(id, (name) => {
          if (lost.has(name)) return 'lost';
          return inDoubt.has(name) || report?.hasUnlisted === true ? 'in-doubt' : 'complete';
        });
      }),
    );
    return ({ partition, brokerId }) => reports.get(brokerId)?.(partitionName(partition)) ?? 'in-doubt';
  }

  /**
   * 2 if the broker registered after the ISR was written. 1 if no controller has handled its registration, so
   * that the ISR may have been written without knowing of a restart. Otherwise 0.
   */
  #restartEvidence(brokerId: number, writtenZxid: number): number {
    const epoch = this.#machines.context.brokers.get(brokerId)?.epoch ?? -1;
    if (epoch > writtenZxid) return 2;
    return this.#settled === null || this.#settled.get(brokerId) === epoch ? 0 : 1;
  }

  /** Records the handled broker epochs for the next controller. Must follow the writes of their ISRs. */
  async #settle(): Promise<void> {
    const { context } = this.#machines;
    const epochs = new Map([...context.brokers.values()].map(({ id, epoch }) => [id, epoch]));
    for (const { brokerId, partition } of this.#unverified())
      if (partition.phase === 'online') epochs.delete(brokerId);
    // Brokers that are gone need no update, because they will register with a new epoch.
    if ([...epochs].every(([id, epoch]) => this.#settled?.get(id) === epoch)) return;
    await this.#term.store.election.settleEpochs(
      { controllerEpoch: context.epoch, brokerEpochs: epochs },
      context.epochZkVersion,
    );
    this.#settled = epochs;
  }
}
