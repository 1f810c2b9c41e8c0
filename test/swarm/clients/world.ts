import { pause } from '../../../src/base/pause.ts';
import type { TopicPartition } from '../../../src/clients/kafka/cluster/cluster-metadata.ts';
import type { SimRandom } from '../../../src/env/sim/sim-random.ts';
import type { Simulation } from '../../../src/env/sim/simulation.ts';
import type { RequestInterceptor } from '../../../src/kafka/network/request-dispatcher.ts';
import type { Fault } from '../faults.ts';
import { InvariantViolation } from '../invariant.ts';
import { clusterFaults } from '../kafka/cluster/cluster-faults.ts';
import { PartitionNames } from '../kafka/cluster/partition-names.ts';
import { troubleOf } from '../kafka/cluster/recovery.ts';
import { BROKER_PORT, Brokers, ZooKeeperServers } from '../kafka/cluster/servers.ts';
import type { ClusterShape } from '../kafka/cluster/shape.ts';
import { ZooKeeperTap } from '../kafka/cluster/zookeeper-tap.ts';
import { eventually } from '../liveness.ts';
import { ClientProcess, type Exchange } from './client-process.ts';
import { inRange } from './draw.ts';
import { LogModel, type PartitionLog } from './log-model.ts';
import { RequestFaults } from './request-faults.ts';
import { RequestRate } from './request-rate.ts';

/** Never deleted; it can be grown, denied and without a leader. */
export const STABLE_TOPIC = 'alpha';
/** The others are also deleted and recreated, and some do not exist at the start or at the end. */
export const TOPICS = [STABLE_TOPIC, 'beta', 'gamma'] as const;
export const MAX_PARTITIONS = 4;
/** Longer than the timeouts that are drawn, and than TCP's longest retransmission backoff. */
export const SETTLE_WITHIN_MS = 240_000;

function drawSettings(random: SimRandom, brokers: number): Record<string, string> {
  const heartbeatMs = inRange(random, 100, 600);
  const groups = ['consumer', 'share'].flatMap((kind) => [
    [`group.${kind}.min.heartbeat.interval.ms`, 1],
    [`group.${kind}.heartbeat.interval.ms`, heartbeatMs],
    [`group.${kind}.min.session.timeout.ms`, 1],
    [`group.${kind}.session.timeout.ms`, heartbeatMs * inRange(random, 6, 30)],
  ]);
  const settings = {
    ...Object.fromEntries(groups),
    'auto.create.topics.enable': random.chance(0.25),
    'default.replication.factor': brokers,
    'streamkeeper.transactions.v2': random.chance(0.4) ? 'on' : 'off',
    'offsets.topic.num.partitions': 1,
    'offsets.retention.check.interval.ms': 600_000,
    'transaction.state.log.num.partitions': 1,
    'transaction.state.log.replication.factor': brokers,
    'transaction.state.log.min.isr': 1,
    'transaction.abort.timed.out.transaction.cleanup.interval.ms': 1000,
    'share.coordinator.state.topic.num.partitions': 1,
    'share.coordinator.state.topic.replication.factor': brokers,
    'share.coordinator.state.topic.min.isr': 1,
    // The brokers' own work is the subject of other systems: here it would only cost time.
    'log.cleaner.enable': false,
    'log.segment.bytes': 2 ** 20,
    'replica.high.watermark.checkpoint.interval.ms': 10_000,
  };
  return Object.fromEntries(Object.entries(settings).map(([key, value]) => [key, String(value)]));
}

/** The cluster on which a drawn program runs, the model of its logs, and the report of the run. */
export class World {
  readonly sim: Simulation;
  readonly zooKeepers: ZooKeeperServers;
  readonly brokers: Brokers;
  readonly settings: Readonly<Record<string, string>>;
  readonly bootstrapServers: readonly string[];
  readonly logs = new LogModel();
  readonly requestFaults: RequestFaults;
  readonly processes: ClientProcess[] = [];
  /** Called with each request of a process and the response that it gets, injected errors included. */
  readonly requestListeners: ((exchange: Exchange) => void)[] = [];
  /** Called with each response that a broker produces for a process, before a fault delays or drops it. */
  readonly servedListeners: ((apiKey: number, response: unknown) => void)[] = [];
  /** The steps that have run and their outcomes, for the report of a failed seed. */
  readonly notes: string[] = [];
  /** The script and the faults have ended. */
  isCalm = false;
  private readonly shape: ClusterShape;
  private readonly tap: ZooKeeperTap;
  readonly rate = new RequestRate();
  private readonly topicNames = new Map<string, string>();
  private failure: unknown;

  constructor(sim: Simulation, random: SimRandom, settings: Readonly<Record<string, string>>) {
    const brokers = random.chance(0.7) ? 1 : 3;
    this.sim = sim;
    this.settings = { ...drawSettings(random, brokers), ...settings };
    this.shape = {
      brokers,
      zooKeepers: 1,
      logDirs: 1,
      // Nothing acknowledged may be lost, so that every lost record is a fault.
      durability: random.chance(0.7) ? 'process crashes' : 'power losses, each record flushed',
      topics: [],
      producers: 0,
      members: 0,
      readers: 0,
      sessionTimeoutMs: 2000 + random.below(3000),
      lagTimeMs: 1000 + random.below(4000),
      protocol: undefined,
      adminPauseMs: undefined,
    };
    const names = new PartitionNames();
    const parts = { sim, shape: this.shape, names, tell: this.logs.see.bind(this.logs) };
    this.tap = new ZooKeeperTap(names, ({ kind }) => {
      if (kind === 'assigned') for (const [name, id] of this.tap.topics) this.topicNames.set(id, name);
    });
    this.zooKeepers = new ZooKeeperServers(parts, this.tap);
    this.brokers = new Brokers(parts, { settings: this.settings, listener: (id) => this.interceptor(id) });
    this.bootstrapServers = this.brokers.servers.map(({ name }) => `${name}:${BROKER_PORT}`);
    this.requestFaults = new RequestFaults(sim, (id) => this.topicName(id));
  }

  get description(): string {
    const { settings, shape } = this;
    const protocol = settings['streamkeeper.transactions.v2'] === 'on' ? 2 : 1;
    return `${shape.brokers} brokers, transaction protocol ${protocol}, auto-creation ${settings['auto.create.topics.enable']}`;
  }

  process(name: string): ClientProcess {
    const process = new ClientProcess(this.sim.host(name), this);
    this.processes.push(process);
    return process;
  }

  /** Also of topics that have been deleted. */
  topicName(topicId: string): string | undefined {
    return this.topicNames.get(topicId);
  }

  /** How many topics of this name have been created. */
  incarnations(topic: string): number {
    return [...this.topicNames.values()].filter((name) => name === topic).length;
  }

  /** The partitions that exist now according to ZooKeeper, without those of internal topics. */
  partitions(): TopicPartition[] {
    return [...this.tap.partitions()].filter(({ topic }) => !topic.startsWith('__'));
  }

  /** The log of the present incarnation of a topic; undefined while the partition does not exist. */
  log({ topic, partition }: TopicPartition): PartitionLog | undefined {
    if (!this.tap.topics.has(topic)) return undefined;
    const name = this.tap.nameOf(topic, partition);
    return this.tap.replicas.has(name) ? this.logs.log(name) : undefined;
  }

  leaderOf({ topic, partition }: TopicPartition): number | undefined {
    return this.tap.topics.has(topic)
      ? this.tap.states.get(this.tap.nameOf(topic, partition))?.leader
      : undefined;
  }

  note(text: string): void {
    this.notes.push(`${String(Math.round(this.sim.nowMs)).padStart(6)} ms  ${text}`);
  }

  /** Fails the run. It does not throw, because a client would catch that as the error of a callback. */
  violate(rule: string, text: string): void {
    this.fail(new InvariantViolation(rule, text));
  }

  fail(error: unknown): void {
    this.failure ??= error;
  }

  /** Waits until `missing`, which runs after every event, returns undefined. Otherwise fails the run with its text. */
  eventually(what: string, missing: () => string | undefined): Promise<void> {
    const why = (): string => `${missing()}. ${troubleOf(this)}`;
    const isDone = (): boolean => this.failure !== undefined || missing() === undefined;
    return eventually(this.sim, what, isDone, SETTLE_WITHIN_MS, why).then(() => this.judge());
  }

  /** Network faults affect the hosts that exist by now. */
  clusterFaults(): Fault[] {
    const { sim, tap, brokers, zooKeepers, shape } = this;
    return clusterFaults({
      sim,
      durability: shape.durability,
      tap,
      brokers,
      zooKeepers,
      powerLost: () => {},
    });
  }

  judge(): void {
    this.zooKeepers.look();
    this.brokers.forgetDead();
    this.brokers.look();
    if (this.failure !== undefined) throw this.failure;
  }

  private interceptor(broker: number): RequestInterceptor {
    const { timers } = this.sim.host(`broker${broker}`).env;
    const wait = (delayMs: number): Promise<void> => pause(timers, delayMs);
    return (request, context, next) => {
      const process = this.processes.find(({ host }) => host.address === context.connection.clientHost);
      if (process === undefined) return next();
      const { apiKey, apiVersion } = context;
      const receivedMs = this.sim.nowMs;
      const observe = (response: unknown): unknown => {
        const exchange = { process, broker, apiKey, apiVersion, request, response };
        const wrong = this.rate.see(exchange, receivedMs, this.sim.nowMs);
        if (wrong !== undefined) this.violate('bounded request rate', wrong);
        for (const listener of this.requestListeners) listener(exchange);
        return response;
      };
      const observeServed = (response: unknown): unknown => {
        for (const listener of this.servedListeners) listener(apiKey, response);
        return response;
      };
      const serve: typeof next = (...changed) => {
        const served = next(...changed);
        return served instanceof Promise ? served.then(observeServed) : observeServed(served);
      };
      const response = this.requestFaults.intercept(request, context, serve, wait);
      return response instanceof Promise ? response.then(observe) : observe(response);
    };
  }
}
