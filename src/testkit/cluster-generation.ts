import type { Env } from '../env/env.ts';
import type { ClusterImage } from '../kafka/metadata/cluster-image.ts';
import { endSession } from '../kafka/zk/client-session.ts';
import { isZooKeeperError } from '../kafka/zk/port.ts';
import { SessionFile } from '../kafka/zk/session-file.ts';
import { encodeProducerIdBlock, producerIdBlockPath } from '../kafka/zk/znodes/producer-id-block.ts';
import { firstTopics } from './cluster/first-topics.ts';
import { type Blueprint, LOG_DIRECTORY } from './common/blueprint.ts';
import { Inspector, SERVER_TIMEOUT } from './common/inspector.ts';
import { type NodeHooks, Nodes } from './common/nodes.ts';
import type { Waiting } from './common/waiting.ts';
import {
  type Disks,
  diskAmong,
  type LoopbackMachines,
  type LoopbackProcess,
} from './loopback/loopback-machines.ts';
import { ClientMachines } from './time/client-machines.ts';
import type { MachineOptions } from './time/cluster-time.ts';

/** A handler that never returns must not keep the next test from starting. */
const CLOSE_TIMEOUT_MS = 200;
const PRODUCER_IDS_PER_GENERATION = 1_000_000n;

export interface GenerationDependencies {
  readonly real: Env;
  readonly blueprint: Blueprint;
  readonly machines: LoopbackMachines;
  readonly waiting: Waiting;
  readonly hooks: NodeHooks & { kit(env: Env): Env };
}

/** The servers and clients of a cluster from one start, reset or restore to the next. Nothing of it outlives its end. */
export class ClusterGeneration {
  readonly nodes: Nodes;
  readonly inspector: Inspector;
  readonly clients = new ClientMachines();
  private readonly parts: GenerationDependencies;
  private readonly processes: LoopbackProcess[] = [];
  private readonly closers: (() => Promise<unknown>)[] = [];

  constructor(parts: GenerationDependencies) {
    this.parts = parts;
    this.nodes = new Nodes(parts.blueprint, parts.machines, parts.hooks);
    const create = (env: Env) => new Inspector(parts.hooks.kit(env), this.nodes, parts.waiting);
    this.inspector = this.client(create, (inspector) => inspector.close());
  }

  /** A client on a machine of its own, which is closed at the end. */
  client<C>(create: (env: Env) => C, close: (client: C) => Promise<unknown>, options?: MachineOptions): C {
    const machine = this.parts.machines.spawn('client', 'client', options);
    this.processes.push(machine);
    const client = create(machine.env);
    this.closers.push(async () => close(await client));
    const kill = (): Promise<unknown> => {
      machine.mute();
      return close(client);
    };
    const add = (made: unknown): void => this.clients.add(made, { machine: machine.timed, close: kill });
    // Who asked for it hears when it cannot connect.
    if (client instanceof Promise) client.then(add, () => undefined);
    else add(client);
    return client;
  }

  /**
   * Starts ZooKeeper on what the disks hold, and makes way for the brokers. `number` is above that of all eras that have written
   * to the disks.
   */
  async startZooKeeper(number: number): Promise<void> {
    const { nodes } = this;
    const { blueprint, waiting } = this.parts;
    const { brokerIds, zookeeperIds } = blueprint.layout;
    await nodes.startAll('zookeeper');
    const idle = () => zookeeperIds.find((id) => nodes.modeOf(id) === undefined);
    await waiting.until(
      'ZooKeeper should serve',
      () => idle()?.toString().concat(' does not'),
      SERVER_TIMEOUT,
    );
    // Of all, before one starts: those of a fork would find the brokers of the original registered.
    await Promise.all([this.skipProducerIds(number), ...brokerIds.map((id) => this.endSessionOf(id))]);
  }

  /** Before the brokers begin: disks from which an era comes to the same, with no session to end and no log of ZooKeeper to replay. */
  async tidiedDisks(): Promise<Disks> {
    const { blueprint, machines, real } = this.parts;
    const disks = machines.copyDisks();
    const [id, ...others] = blueprint.layout.zookeeperIds;
    if (id !== undefined && others.length === 0) {
      const disk = diskAmong(disks, { role: 'zookeeper', id });
      await blueprint.compactZooKeeper(id, { ...real, disk });
    }
    return disks;
  }

  async startBrokers(isEmpty: boolean): Promise<void> {
    const { nodes, inspector } = this;
    const { blueprint, real } = this.parts;
    const { brokerIds } = blueprint.layout;
    await nodes.startAll('broker');
    const absent = (image: ClusterImage) => brokerIds.find((id) => image.broker(id) === undefined);
    const findProblem = (image: ClusterImage) => absent(image)?.toString().concat(' is not');
    await inspector.agreed('all brokers should be known', findProblem, SERVER_TIMEOUT);
    await (isEmpty ? inspector.create(firstTopics(blueprint, real)) : this.recover());
  }

  /** Ends the session that a broker which is down has left, as its running out would do. */
  async endSessionOf(id: number): Promise<void> {
    const { blueprint, machines } = this.parts;
    const file = new SessionFile(machines.diskOf({ role: 'broker', id }), LOG_DIRECTORY);
    const left = file.read();
    if (left === null) return;
    const serving = blueprint.layout.zookeeperIds.filter((each) => this.nodes.modeOf(each) !== undefined);
    const connectString = serving.map((each) => blueprint.addressOf({ role: 'zookeeper', id: each })).join();
    const { within } = SERVER_TIMEOUT;
    await endSession(
      this.inspector.env,
      { connectString, sessionTimeoutMs: within, connectTimeoutMs: within },
      left,
    );
    file.remove(left.id);
  }

  async end(): Promise<void> {
    for (const machine of this.processes) {
      machine.mute();
      machine.timed.thaw();
    }
    // Begun while the servers are there, so that nobody takes their end for a failure; how it goes is of no account.
    const closed = Promise.allSettled(this.closers.map((close) => close()));
    await this.parts.waiting.pause(0);
    this.nodes.killAll();
    await new Promise<unknown>((resolve) => {
      const timer = this.parts.real.timers.after(CLOSE_TIMEOUT_MS, () => resolve(undefined));
      void closed.then(resolve).then(() => timer.cancel());
    });
    for (const process of this.processes) process.end();
  }

  /** A producer that has outlived an era must not share its id with a new one, whose records would pass for duplicates. */
  private async skipProducerIds(number: number): Promise<void> {
    if (number === 0) return;
    const last = BigInt(number) * PRODUCER_IDS_PER_GENERATION - 1n;
    const block = encodeProducerIdBlock({ brokerId: 1, first: last, last });
    await this.inspector.inZooKeeper(async (client) => {
      try {
        await client.setData(producerIdBlockPath, block);
      } catch (error) {
        if (!isZooKeeperError(error, 'NONODE')) throw error;
        await client.create(producerIdBlockPath, block);
      }
    });
  }

  /** Brokers come back one by one, and the first would lead everything. */
  private async recover(): Promise<void> {
    const { inspector } = this;
    const partitionsOf = (image: ClusterImage) =>
      [...image.topics()].flatMap(({ partitions }) => [...partitions.values()]);
    const first =
      (isAmiss: (partition: ReturnType<typeof partitionsOf>[number]) => boolean) => (image: ClusterImage) => {
        const found = partitionsOf(image).find(isAmiss);
        return (
          found && `${found.topic}-${found.partition} has leader ${found.leader} and ISR ${found.isr.join()}`
        );
      };
    const behind = first(({ leader, isr, replicas }) => leader < 0 || isr.length < replicas.length);
    await inspector.agreed('all replicas should be in sync', behind, SERVER_TIMEOUT);
    const displaced = first(({ leader, replicas }) => leader !== replicas[0]);
    if (displaced(inspector.image) === undefined) return;
    // Which need no election say so; whether the others have had theirs is seen below.
    await inspector.admin.electLeaders('PREFERRED').settled();
    await inspector.agreed('the preferred replicas should lead', displaced, SERVER_TIMEOUT);
  }
}
