import type { PartitionContext, Replica } from './controller-context.ts';
import type { Machines } from './machines.ts';
import type { ElectionPort } from './ports.ts';
import type { TermDependencies } from './term-dependencies.ts';

/**
 * Whether a broker has restarted since an ISR was written, from the best case to the worst. It is `possible` if
 * no controller has settled the broker's epoch, so that the ISR may have been written without knowing of a
 * restart, and `certain` if the broker registered after that write.
 */
const RESTARTS = ['none', 'possible', 'certain'] as const;
type Restart = (typeof RESTARTS)[number];

/**
 * Finds the brokers that restarted while no controller saw it. A controller settles a broker's epoch, in
 * `/controller_epoch/settled`, once the ISRs reflect that registration.
 */
export class UnseenRestarts {
  readonly #machines: Machines;
  readonly #election: ElectionPort;
  readonly #hasStoppedCleanly: boolean;
  /** By broker id. Null if the previous controller did not store them. */
  #settledEpochs: ReadonlyMap<number, number> | null;
  /** At the start of the term: the leaders that have restarted since their election. */
  readonly #restartedLeaders: Replica[] = [];

  constructor(machines: Machines, { store, settledEpochs, hasStoppedCleanly }: TermDependencies) {
    this.#machines = machines;
    this.#election = store.election;
    this.#hasStoppedCleanly = hasStoppedCleanly;
    this.#settledEpochs = settledEpochs;
  }

  /**
   * Call it for each partition at the start of the term, after the brokers' reports are read. Apache's brokers
   * report nothing about their logs, so a member that has kept running is preferred. `writtenZxid` is the last
   * write of the state.
   */
  find(partition: PartitionContext, writtenZxid: number): void {
    const { context, controllerId } = this.#machines;
    const { leadership, assignment } = partition;
    if (leadership === null) return;
    // Even an only replica needs a new epoch if it may have lost its log's end, or consumers that had read that end would
    // skip the records that replace it. The controller knows only of its own broker that it has lost nothing.
    if (this.#hasStoppedCleanly && assignment.replicas.every((id) => id === controllerId)) return;
    const members = [...new Set(leadership.isr)]
      .filter((brokerId) => context.mayLead(brokerId, partition))
      .map((brokerId) => ({ partition, brokerId, restart: this.#restartOf(brokerId, writtenZxid) }));
    const best = RESTARTS.find((restart) => members.some((member) => member.restart === restart));
    for (const member of members)
      if (member.restart !== best) context.suspectLogs.move(member, 'restarted', 'restart found');
    const { leader } = leadership;
    if (!context.brokers.has(leader)) return;
    if (!context.mayLead(leader, partition) || best !== 'none')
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
  }

  /** Stores the broker epochs that the ISRs reflect, for the next controller. Must follow the writes of those ISRs. */
  async settle(): Promise<void> {
    const { context } = this.#machines;
    const epochs = new Map([...context.brokers.values()].map(({ id, epoch }) => [id, epoch]));
    for (const { brokerId, partition } of context.suspectReplicas())
      if (partition.phase === 'online') epochs.delete(brokerId);
    // Brokers that are gone need no update, because they will register with a new epoch.
    if ([...epochs].every(([id, epoch]) => this.#settledEpochs?.get(id) === epoch)) return;
    await this.#election.settleEpochs(
      { controllerEpoch: context.epoch, brokerEpochs: epochs },
      context.epochZkVersion,
    );
    this.#settledEpochs = epochs;
  }

  #restartOf(brokerId: number, writtenZxid: number): Restart {
    const epoch = this.#machines.context.brokers.get(brokerId)?.epoch ?? -1;
    if (epoch > writtenZxid) return 'certain';
    return this.#settledEpochs === null || this.#settledEpochs.get(brokerId) === epoch ? 'none' : 'possible';
  }
}
