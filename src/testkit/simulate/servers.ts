import { Admin } from '../../clients/kafka/admin/admin.ts';
import type { Env } from '../../env/env.ts';
import type { Log } from '../../env/log.ts';
import type { SimDisk } from '../../env/sim/sim-disk.ts';
import type { SimHost } from '../../env/sim/sim-host.ts';
import type { SimMachine } from '../../env/sim/sim-machine.ts';
import { Simulation } from '../../env/sim/simulation.ts';
import type { ClusterImage } from '../../kafka/metadata/cluster-image.ts';
import { firstTopics } from '../cluster/first-topics.ts';
import { Blueprint } from '../common/blueprint.ts';
import type { Layout } from '../common/layout.ts';
import type { MachineName, Machines } from '../common/machines.ts';
import { type NodeHooks, Nodes } from '../common/nodes.ts';
import type { FaultTarget } from './faults.ts';
import { pass } from './stage.ts';

const PORTS = { broker: 9092, zookeeper: 2181, quorum: 2888, election: 3888 } as const;
const RESTART_AFTER_MS = 500;
const SYNC_CHECK_INTERVAL_MS = 100;
/** Request faults can keep a replica out of sync until all other faults are over. */
const MAX_SYNC_WAIT_MS = 60_000;
/** The template's files are dated one minute before a run starts. */
const FIRST_START_EPOCH_MS = Date.UTC(2023, 11, 31, 23, 59);

const ignore = (): void => {};
/** Server logs are left out of a run's output. */
const SILENT_LOG: Log = {
  trace: ignore,
  debug: ignore,
  info: ignore,
  warn: ignore,
  error: ignore,
  child: () => SILENT_LOG,
  isEnabled: () => false,
};

const hostNameOf = ({ role, id }: MachineName): string => `${role}-${id}`;

const addressOf: Machines['addressOf'] = (machine, port) => ({
  host: hostNameOf(machine),
  port: PORTS[port === 'quorum' || port === 'election' ? port : machine.role],
});

/** A cluster that was started, given its topics and stopped. Every seed starts from its files. */
export interface Template {
  readonly blueprint: Blueprint;
  /** By host name. */
  readonly disks: ReadonlyMap<string, SimDisk>;
  /** Partition count by topic. */
  readonly partitions: ReadonlyMap<string, number>;
}

/** Configuration warnings are written to `log`. */
export async function createTemplate(layout: Layout, log: Log): Promise<Template> {
  const blueprint = new Blueprint(layout, { addressOf });
  const topics = firstTopics(blueprint, { log });
  const sim = new Simulation({ seed: 0, epochMs: FIRST_START_EPOCH_MS });
  const servers = new Servers(sim, { blueprint, disks: new Map(), partitions: new Map() });
  const partitions = new Map<string, number>();
  await sim.run(async () => {
    await servers.start();
    if (topics.length > 0) {
      await using admin = new Admin(sim.host('admin').env, { bootstrapServers: blueprint.bootstrapServers });
      await admin.createTopics(topics);
      await servers.agree((image) => topics.every(({ name }) => image.topic(name) !== undefined));
    }
    for (const { name } of topics)
      partitions.set(name, servers.nodes.images()[0]?.topic(name)?.partitions.size ?? 0);
    await servers.stop();
    // Compact, so that each seed need not replay the transaction log.
    const [id, ...others] = layout.zookeeperIds;
    if (id !== undefined && others.length === 0)
      await blueprint.compactZooKeeper(id, sim.host(hostNameOf({ role: 'zookeeper', id })).restart());
  });
  const disks = new Map([...sim.network.hosts].map(([name, { disk }]) => [name, disk]));
  return { blueprint, disks, partitions };
}

/** The servers of a run. A server that exits is restarted, as by an init system. */
export class Servers {
  readonly nodes: Nodes;
  readonly brokers: readonly FaultTarget[];
  readonly zookeepers: readonly FaultTarget[];
  private readonly sim: Simulation;
  private readonly hosts = new Set<SimMachine | undefined>();
  /** Hosts that were stopped on purpose and must not be restarted. */
  private readonly downed = new Set<SimHost>();

  constructor(sim: Simulation, { blueprint, disks }: Template, hooks?: NodeHooks) {
    const { brokerIds, zookeeperIds } = blueprint.layout;
    this.sim = sim;
    this.nodes = new Nodes(
      blueprint,
      {
        addressOf,
        clock: { nowMs: () => Math.floor(sim.epochMs + sim.nowMs) },
        boot: (machine) => this.boot(machine),
        kill: (machine) => this.end(machine),
      },
      hooks,
    );
    this.zookeepers = zookeeperIds.map((id) => this.victimOf({ role: 'zookeeper', id }));
    this.brokers = brokerIds.map((id) => this.victimOf({ role: 'broker', id }));
    for (const { name, host } of [...this.zookeepers, ...this.brokers]) {
      const disk = disks.get(name);
      if (disk !== undefined) host.disk.copyFrom(disk);
      this.hosts.add(host);
    }
  }

  has(host: SimMachine | undefined): boolean {
    return this.hosts.has(host);
  }

  /** Resolves when all servers are serving and all replicas are in sync. */
  async start(): Promise<void> {
    const { nodes, sim } = this;
    await nodes.startAll('zookeeper');
    await sim.runUntil(() => nodes.hasQuorum);
    await nodes.startAll('broker');
    await sim.runUntil(() => this.isInSync());
  }

  private isInSync(): boolean {
    const { brokerIds } = this.nodes.blueprint.layout;
    const images = this.nodes.images();
    return (
      images.length === brokerIds.length &&
      images.every(
        (image) =>
          brokerIds.every((id) => image.broker(id) !== undefined) &&
          [...image.topics()].every(({ partitions }) =>
            [...partitions.values()].every(
              ({ leader, isr, replicas }) => leader >= 0 && isr.length === replicas.length,
            ),
          ),
      )
    );
  }

  /** Resolves when the condition holds for the metadata of every broker. */
  agree(isSo: (image: ClusterImage) => boolean): Promise<void> {
    return this.sim.runUntil(() => this.nodes.images().every(isSo));
  }

  /** Stops all servers gracefully. */
  async stop(): Promise<void> {
    const { brokerIds, zookeeperIds } = this.nodes.blueprint.layout;
    for (const { host } of [...this.brokers, ...this.zookeepers]) this.downed.add(host);
    for (const id of brokerIds) await this.nodes.stop({ role: 'broker', id });
    await Promise.all(zookeeperIds.map((id) => this.nodes.stop({ role: 'zookeeper', id })));
  }

  private boot(machine: MachineName): Env {
    const host = this.sim.host(hostNameOf(machine));
    return { ...(host.isUp ? host.env : host.restart()), log: SILENT_LOG };
  }

  private end(machine: MachineName): void {
    const host = this.sim.host(hostNameOf(machine));
    host.kill();
    if (this.downed.has(host)) return;
    this.sim.schedule(RESTART_AFTER_MS, `start ${host.name}`, () => this.bringUp(machine));
  }

  private bringUp(machine: MachineName): void {
    // A failed start ends the process, which schedules another start.
    this.nodes.start(machine).catch(ignore);
  }

  private victimOf(machine: MachineName): FaultTarget {
    const host = this.sim.host(hostNameOf(machine));
    return {
      name: host.name,
      host,
      get isUp() {
        return host.isUp;
      },
      kill: () => {
        this.downed.add(host);
        this.nodes.kill(machine);
      },
      stopWhenSafe: async (onShutdown) => {
        let waitedMs = 0;
        while (this.downed.size > 0 || (!this.isInSync() && waitedMs < MAX_SYNC_WAIT_MS)) {
          waitedMs = this.downed.size > 0 ? 0 : waitedMs + SYNC_CHECK_INTERVAL_MS;
          await pass(this.sim, SYNC_CHECK_INTERVAL_MS);
        }
        this.downed.add(host);
        onShutdown();
        await this.nodes.stop(machine);
      },
      bringUp: () => {
        this.downed.delete(host);
        this.bringUp(machine);
      },
    };
  }
}
