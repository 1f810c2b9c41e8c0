import { Admin } from '../../../src/clients/kafka/admin/admin.ts';
import { KafkaError } from '../../../src/clients/kafka/common/kafka-error.ts';
import type { SimRandom } from '../../../src/env/sim/sim-random.ts';
import type { Call } from './call.ts';
import type { ClientProcess } from './client-process.ts';
import { inRange, pick, weighted } from './draw.ts';
import { MAX_PARTITIONS, STABLE_TOPIC, TOPICS, type World } from './world.ts';

/** Steps that change topics, stop a leader, or disturb a client process. */
export class Environment {
  private readonly world: World;
  private readonly admin: Admin;
  private readonly initial: readonly { readonly name: string; readonly partitions: number }[];
  private readonly recoveries = new Set<() => void>();
  private pending = 0;

  constructor(world: World, random: SimRandom) {
    this.world = world;
    const options = { bootstrapServers: world.bootstrapServers, requestTimeoutMs: 2000, apiTimeoutMs: 5000 };
    this.admin = new Admin(world.sim.host('topic-admin').env, options);
    this.initial = TOPICS.filter((name) => name === STABLE_TOPIC || random.chance(0.6)).map((name) => ({
      name,
      partitions: 1 + random.below(name === STABLE_TOPIC ? 3 : 2),
    }));
  }

  get description(): string {
    return this.initial.map(({ name, partitions }) => `${name} (${partitions})`).join(', ');
  }

  async createTopics(): Promise<void> {
    await Promise.all(this.initial.map(({ name, partitions }) => this.create(name, partitions)));
  }

  drawTopicCall(random: SimRandom): Call {
    const { world, admin } = this;
    const topic = pick(random, TOPICS);
    const unstable = pick(random, TOPICS.slice(1));
    const partitions = 1 + random.below(2);
    const durationMs = inRange(random, 100, 6000);
    const grow = async (): Promise<void> => {
      const totalCount = world.partitions().filter((one) => one.topic === topic).length + 1;
      if (totalCount <= MAX_PARTITIONS) await admin.createPartitions([{ topic, totalCount }]);
    };
    const recreate = async (): Promise<void> => {
      await admin.deleteTopics([unstable]);
      await this.create(unstable, partitions);
    };
    const deny = (): void => {
      world.requestFaults.setDenied(topic, true);
      this.recoverAfter(durationMs, () => world.requestFaults.setDenied(topic, false));
    };
    const killLeader = (): void => {
      const leader = world.brokers.servers[world.leaderOf({ topic, partition: 0 }) ?? -1];
      if (leader?.host.isUp !== true) return;
      leader.kill();
      this.recoverAfter(durationMs, () => leader.bringUp());
    };
    const [text, run] = weighted<readonly [string, () => unknown]>(random, [
      [2, [`delete ${unstable}`, () => this.change(() => admin.deleteTopics([unstable]))]],
      [2, [`create ${unstable} (${partitions})`, () => this.change(() => this.create(unstable, partitions))]],
      [2, [`recreate ${unstable} (${partitions})`, () => this.change(recreate)]],
      [2, [`add a partition to ${topic}`, () => this.change(grow)]],
      [2, [`deny ${topic} for ${durationMs} ms`, deny]],
      [1, [`kill the leader of ${topic}-0 for ${durationMs} ms`, killLeader]],
    ]);
    return { process: undefined, text, run };
  }

  drawProcessCall(random: SimRandom): Call {
    const process = pick(random, this.world.processes);
    const durationMs = inRange(random, 50, 6000);
    const [text, begin] = pick<readonly [string, () => () => void]>(random, [
      [`${process.name} is suspended`, () => process.host.suspend()],
      [`requests of ${process.name} are held back`, () => this.block(process, 'requests')],
      [`responses to ${process.name} are lost`, () => this.block(process, 'responses')],
    ]);
    return {
      process: undefined,
      text: `${text} for ${durationMs} ms`,
      run: () => this.recoverAfter(durationMs, begin()),
    };
  }

  /** Ends the faults that are still active. */
  stop(): void {
    for (const recover of [...this.recoveries]) recover();
  }

  /** Waits until the topics no longer change. */
  async finish(): Promise<void> {
    const { world } = this;
    await world.eventually('the topic changes end', () => (this.pending > 0 ? 'one is pending' : undefined));
    await world.eventually('every partition has a leader', () => {
      const leaderless = world.partitions().find((one) => (world.leaderOf(one) ?? -1) < 0);
      return leaderless === undefined ? undefined : `${leaderless.topic}-${leaderless.partition} has none`;
    });
    await this.admin.close();
  }

  /** The last topic has one replica, so it has no leader while its broker is down. */
  private async create(name: string, partitions: number): Promise<void> {
    const replicationFactor = name === TOPICS.at(-1) ? 1 : this.world.brokers.servers.length;
    await this.admin.createTopics([{ name, partitions, replicationFactor }]);
  }

  private async change(action: () => PromiseLike<unknown>): Promise<string | undefined> {
    this.pending++;
    try {
      await action();
      return undefined;
    } catch (error) {
      if (error instanceof KafkaError) return error.code;
      throw error;
    } finally {
      this.pending--;
    }
  }

  private block({ name }: ClientProcess, what: 'requests' | 'responses'): () => void {
    const { network } = this.world.sim;
    const brokers = this.world.brokers.servers.map((server) => server.name);
    const setBlocked = (blocked: boolean): void => {
      for (const broker of brokers) {
        if (what === 'requests') network.setLink(name, broker, { blocked });
        else network.setLink(broker, name, { blocked });
      }
    };
    setBlocked(true);
    return () => {
      if (what === 'responses') network.breakConnections(brokers, [name]);
      setBlocked(false);
    };
  }

  private recoverAfter(delayMs: number, action: () => void): void {
    const recover = (): void => {
      if (this.recoveries.delete(recover)) action();
    };
    this.recoveries.add(recover);
    this.world.sim.schedule(delayMs, 'end of a fault', recover);
  }
}
