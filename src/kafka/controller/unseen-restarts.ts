import type { PartitionContext, Replica } from './controller-context.ts';
import type { Machines } from './machines.ts';
import type { ElectionPort } from './ports.ts';

/** How much speaks for it that a broker has begun a new life since its replica got in sync. */
type Doubt = 0 | 1 | 2;
const none: Doubt = 0;
/** No controller has dealt with its registration: the ISR may have been written by one that had not heard of it. */
const possible: Doubt = 1;
/** It has registered since the ISR was written. */
const certain: Doubt = 2;

/** Replicas of one partition that are in sync by its state, and in doubt. */
interface Finding {
  readonly partition: PartitionContext;
  /** Others are more to be trusted. */
  readonly leaving: readonly Replica[];
  /** Nobody is. */
  readonly staying: readonly Replica[];
}

/**
 * Brokers that have begun a new life before this controller's term, and whom no controller has taken out of the ISRs. A
 * machine that lost its power has lost what it had not flushed, so their replicas count as failed at first and come back in
 * only once they have all that is committed. Where nobody in sync is more to be trusted, they stay, but whoever of them leads
 * does so under a new epoch: two histories of one epoch could not be told apart. Apache's controller
 * (`KafkaController.onControllerFailover`, 3.9) takes them all for replicas that never were away.
 *
 * Which registrations have been dealt with is kept in ZooKeeper for the next controller, and written after the ISRs.
 */
export class UnseenRestarts {
  readonly #machines: Machines;
  readonly #election: ElectionPort;
  /** Null when nobody knows: the cluster had a controller that does not keep it. */
  #settled: ReadonlyMap<number, number> | null;
  readonly #findings: Finding[] = [];
  #leaving: readonly Replica[] = [];

  constructor(machines: Machines, election: ElectionPort, settled: ReadonlyMap<number, number> | null) {
    this.#machines = machines;
    this.#election = election;
    this.#settled = settled;
  }

  /** Judges the ISR of a partition, whose state was written last by the transaction `writtenZxid`. */
  examine(partition: PartitionContext, writtenZxid: number): void {
    // Without other replicas there is nobody to differ from.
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

  /** Has those who leave count as failed, until {@link rejoin}. */
  async setAside(): Promise<void> {
    const { context, log, partitions } = this.#machines;
    const findings = this.#findings.splice(0).filter(({ partition }) => partition.topic.deletion === 'none');
    if (findings.length === 0) return;
    const staying = findings.flatMap((finding) => finding.staying);
    this.#leaving = findings.flatMap((finding) => finding.leaving);
    log.info('replicas restarted unseen', { leaving: this.#leaving.length, alone: staying.length });
    for (const { brokerId, partition } of this.#leaving) context.setOnFailedDir(brokerId, partition, true);
    const led = staying.filter(({ brokerId, partition }) => partition.leadership?.leader === brokerId);
    await partitions.reelect(led.map(({ partition }) => partition));
  }

  async rejoin(): Promise<void> {
    const { context, partitions, replicas } = this.#machines;
    const leaving = this.#leaving;
    this.#leaving = [];
    if (leaving.length === 0) return;
    for (const { brokerId, partition } of leaving) context.setOnFailedDir(brokerId, partition, false);
    await replicas.move(leaving, 'online');
    await partitions.electForOffline();
  }

  /** Tells the next controller that all brokers known here have been dealt with. Comes after the writes of their ISRs. */
  async settle(): Promise<void> {
    const { context } = this.#machines;
    const settled = this.#settled;
    const epochs = new Map([...context.brokers.values()].map(({ id, epoch }) => [id, epoch]));
    // Who has gone registers with another epoch.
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
