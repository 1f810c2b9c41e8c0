import type { PartitionContext, Replica } from './controller-context.ts';
import type { Machines } from './machines.ts';
import type { ElectionPort } from './ports.ts';

/** How likely it is that a broker has restarted since its replica joined the ISR. */
type Doubt = 0 | 1 | 2;
const none: Doubt = 0;
/**
 * No controller has handled its registration, so the ISR may have been written without knowing of the
 * restart.
 */
const possible: Doubt = 1;
/** It registered after the ISR was written. */
const certain: Doubt = 2;

/** The ISR members of one partition that may have restarted. */
interface Finding {
  readonly partition: PartitionContext;
  /** Replicas to remove, because the ISR has more trustworthy members. */
  readonly leaving: readonly Replica[];
  /** Replicas to keep, because no member is more trustworthy. */
  readonly staying: readonly Replica[];
}

/**
 * Handles brokers that restarted before this controller's term and that no controller removed from the ISRs.
 * A machine that lost power lost its unflushed records, so these replicas are treated as failed and rejoin
 * only once they have all committed records. If no ISR member is more trustworthy they stay, but a leader
 * among them gets a new epoch, because two histories within one epoch could not be distinguished. Apache's
 * `KafkaController.onControllerFailover` (3.9) treats them as if they had never been down.
 *
 * The handled broker epochs are stored in ZooKeeper for the next controller, and are written after the ISRs.
 */
export class UnseenRestarts {
  readonly #machines: Machines;
  readonly #election: ElectionPort;
  /** The handled broker epochs. Null if the previous controller did not store them. */
  #settled: ReadonlyMap<number, number> | null;
  readonly #findings: Finding[] = [];
  #leaving: readonly Replica[] = [];

  constructor(machines: Machines, election: ElectionPort, settled: ReadonlyMap<number, number> | null) {
    this.#machines = machines;
    this.#election = election;
    this.#settled = settled;
  }

  /** Examines the ISR of a partition whose state was last written at `writtenZxid`. */
  examine(partition: PartitionContext, writtenZxid: number): void {
    // A single replica cannot diverge from another.
    if (partition.leadership === null || partition.assignment.replicas.length === 1) return;
    const { brokers } = this.#machines.context;
    const live = partition.leadership.isr
      .filter((brokerId) => brokers.has(brokerId))
      .map((brokerId) => ({ partition, brokerId, doubt: this.#doubt(brokerId, writtenZxid) }));
    const minDoubt = Math.min(...live.map(({ doubt }) => doubt));
    const leaving = live.filter(({ doubt }) => doubt > minDoubt);
    const staying = live.filter(({ doubt }) => doubt === minDoubt && doubt !== none);
    if (leaving.length + staying.length > 0) this.#findings.push({ partition, leaving, staying });
  }

  /** Treats the replicas to remove as failed, until {@link rejoin}. */
  async setAside(): Promise<void> {
    const { context, events, log, partitions } = this.#machines;
    const findings = this.#findings.splice(0).filter(({ partition }) => partition.topic.deletion === 'none');
    if (findings.length === 0) return;
    const staying = findings.flatMap((finding) => finding.staying);
    this.#leaving = findings.flatMap((finding) => finding.leaving);
    log.info('found replicas that restarted without a controller noticing', {
      leaving: this.#leaving.length,
      alone: staying.length,
    });
    events.setRestartedUnseen([...staying, ...this.#leaving].map(({ brokerId }) => brokerId));
    for (const { brokerId, partition } of this.#leaving) context.setOnFailedDir(brokerId, partition, true);
    const led = staying.filter(({ brokerId, partition }) => partition.leadership?.leader === brokerId);
    await partitions.reelect(led.map(({ partition }) => partition));
  }

  async rejoin(): Promise<void> {
    const { context, events, partitions, replicas } = this.#machines;
    events.setRestartedUnseen([]);
    const leaving = this.#leaving;
    this.#leaving = [];
    if (leaving.length === 0) return;
    for (const { brokerId, partition } of leaving) context.setOnFailedDir(brokerId, partition, false);
    await replicas.move(leaving, 'online');
    await partitions.electForOffline();
  }

  /**
   * Records for the next controller that all known brokers are handled. Must follow the writes of their ISRs.
   */
  async settle(): Promise<void> {
    const { context } = this.#machines;
    const settled = this.#settled;
    const epochs = new Map([...context.brokers.values()].map(({ id, epoch }) => [id, epoch]));
    // Brokers that are gone need no update, because they will register with a new epoch.
    if ([...epochs].every(([id, epoch]) => settled?.get(id) === epoch)) return;
    await this.#election.settleEpochs(
      { controllerEpoch: context.epoch, brokerEpochs: epochs },
      context.epochZkVersion,
    );
    this.#settled = epochs;
  }

  #doubt(brokerId: number, writtenZxid: number): Doubt {
    const epoch = this.#machines.context.brokers.get(brokerId)?.epoch ?? -1;
    if (epoch > writtenZxid) return certain;
    return this.#settled === null || this.#settled.get(brokerId) === epoch ? none : possible;
  }
}
