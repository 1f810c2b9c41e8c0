import type { Simulation } from '../../../../src/env/sim/simulation.ts';
import type { SimulatedSystem, SystemRun } from '../../system.ts';
import type { BrokerChanges } from '../cluster/servers.ts';
import { describeShape, losingPower } from '../cluster/shape.ts';
import { drawShape, LedgerCluster } from './ledger-cluster.ts';
import { Mover } from './mover.ts';

const ENTRIES_AT_ONCE = 20;

/** Deliberate bugs, to test that the invariants detect them. */
export interface MoversChanges extends BrokerChanges {
  readonly readerSees?: 'read_uncommitted';
}

/** A cluster on which programs copy entries from a topic to another, exactly once. */
export function movers(changes: MoversChanges = {}): SimulatedSystem {
  return { name: 'kafka-transactions', build: (sim) => new MoversRun(sim, changes) };
}

/** The same with default settings, while any set of hosts loses power. */
export function moversLosingPower(): SimulatedSystem {
  return { name: 'kafka-power-transactions', build: (sim) => new MoversRun(sim, {}, true) };
}

class MoversRun implements SystemRun {
  readonly description: string;
  readonly faults: SystemRun['faults'];
  private readonly changes: MoversChanges;
  private readonly cluster: LedgerCluster;
  private readonly movers: readonly Mover[];

  constructor(sim: Simulation, changes: MoversChanges, losesPower = false) {
    this.changes = changes;
    const random = sim.random.fork();
    const shape = losesPower ? losingPower(drawShape(random)) : drawShape(random);
    this.cluster = new LedgerCluster(sim, random, shape, changes);
    const { bootstrapServers } = this.cluster;
    // Only compressed batches are validated on other threads.
    const compression = sim.random.branch('compression').chance(0.25) ? 'snappy' : 'none';
    this.movers = Array.from({ length: shape.members }, (_, number) => {
      const name = `mover${number}`;
      const hosts = [sim.host(`${name}a`), sim.host(`${name}b`)] as const;
      return new Mover({ name, hosts, bootstrapServers, compression, random: random.fork() });
    });
    this.faults = this.cluster.makeFaults();
    this.description = describeShape(shape);
  }

  async start(): Promise<void> {
    const { cluster } = this;
    await cluster.bringUp();
    await cluster.createTopics();
    cluster.keepInMind(cluster.feed(ENTRIES_AT_ONCE));
    cluster.keepInMind(cluster.read(this.changes.readerSees ?? 'read_committed'));
    for (const mover of this.movers) cluster.keepInMind(mover.run());
  }

  judge(): void {
    this.cluster.judge();
  }

  async settle(): Promise<void> {
    const { cluster } = this;
    await cluster.bringUp();
    cluster.isFed = true;
    await cluster.waitFor('every entry is moved', () => cluster.unmoved());
    for (const mover of this.movers) mover.isOver = true;
    await cluster.end();
  }

  counts(): Record<string, number> {
    const transactions = this.movers.reduce((sum, { committed }) => sum + committed, 0);
    return { ...this.cluster.counts(), transactions };
  }
}
