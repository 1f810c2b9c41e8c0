import type { SimRandom } from '../../../src/env/sim/sim-random.ts';
import type { Simulation } from '../../../src/env/sim/simulation.ts';
import { SupervisedServer } from '../../../src/env/sim/supervised-server.ts';
import { APACHE_DURABILITY } from '../../../src/kafka/config/apache-defaults.ts';
import { buildBrokerConfig, loadBrokerConfig } from '../../../src/kafka/config/broker-config.ts';
import { type Broker, startBroker } from '../../../src/kafka/server/broker.ts';
import { ErrorCode } from '../../../src/wire/kafka/errors.ts';
import type { TopicPartition } from '../../../src/wire/kafka/topic-partition.ts';
import { type RunningZooKeeperServer, startZooKeeperServer } from '../../../src/zookeeper/index.ts';
import { CreateTopics } from '../../support/kafka/pairs.ts';
import {
  brokenConnections,
  clockJumps,
  descriptorExhaustion,
  endsWithinDiskCalls,
  failedSyncs,
  fullDisks,
  isolations,
  jointPowerLosses,
  lostResponses,
  partitions,
  powerLosses,
  processKills,
  processPauses,
  slowDisks,
  slowLinks,
  stalledDisks,
} from '../faults.ts';
import { InvariantViolation } from '../invariant.ts';
import { eventually } from '../liveness.ts';
import type { SimulatedSystem, SystemRun } from '../system.ts';
import { ClusterRoute } from './connection.ts';
import { GroupMember } from './group-member.ts';
import * as rules from './invariants.ts';
import { drawJournalLimits } from './journal-limits.ts';
import { formerMembersCommitNothing, setOffsetsStay } from './kept-offsets.ts';
import { LogPhases } from './log-phases.ts';
import { KafkaHistory, type KafkaObservation } from './observation.ts';
import { OffsetKeeper } from './offset-keeper.ts';
import { hasBursts, SwarmProducer } from './producer.ts';
import { SwarmReader } from './reader.ts';
import { RecoveryPointWatch } from './recovery-point-watch.ts';
import type { Route } from './route.ts';
import type { Site } from './site.ts';
import { SlowReaders } from './slow-readers.ts';
import { TrimmedTopic } from './trimmed-topic.ts';

const TOPIC = 'numbers';
const GROUP = 'readers';
/** All partitions are on one broker, so any can stand for the group's offsets partition. */
const HOME = TOPIC;
const BROKER_PORT = 9092;
const ZK_PORT = 2181;
const SETTLE_WITHIN_MS = 240_000;
/** Fits the machine's page cache and no more: every log has several segments, every index several entries. */
const SMALL = { 'log.segment.bytes': '8192', 'log.index.interval.bytes': '256' };

/**
 * Which failures a run has, and so which data may be lost. Each record is flushed by default. The other runs
 * have Apache's defaults, with which an acknowledgement guarantees only the page cache.
 */
type Durability = 'process crashes' | 'power losses, each record flushed' | 'power losses, nothing flushed';

/** A standalone ZooKeeper, one broker, producers and a consumer group; `settings` of the broker come last. */
export function singleBroker(settings: Readonly<Record<string, string>> = {}): SimulatedSystem {
  return { name: 'kafka', build: (sim) => new SingleBrokerRun(sim, settings) };
}

/** The same with the default settings for flushing, while any set of hosts loses power. */
export function singleBrokerLosingPower(settings: Readonly<Record<string, string>> = {}): SimulatedSystem {
  return { name: 'kafka-power-single', build: (sim) => new SingleBrokerRun(sim, settings, true) };
}

class SingleBrokerRun implements SystemRun {
  readonly description: string;
  readonly faults: SystemRun['faults'];
  private readonly sim: Simulation;
  private readonly random: SimRandom;
  private readonly history = new KafkaHistory([
    rules.noInventions(),
    rules.contiguousOffsets(),
    rules.equalLogs(),
    rules.monotoneHighWatermark(),
    rules.committedOffsetsNeverGoBack(),
    rules.committedIsInRange(),
    rules.groupReadsEverything(),
    rules.producerStateIsKept(),
    rules.noAcknowledgedRecordLost(),
    rules.noDuplicates(),
    rules.timeIndexIsRight(),
    setOffsetsStay(),
    formerMembersCommitNothing(),
  ]);
  private readonly durability: Durability;
  private readonly targets: readonly TopicPartition[];
  private readonly zookeeper: SupervisedServer<RunningZooKeeperServer>;
  private readonly broker: SupervisedServer<{ broker: Broker; failure: Promise<unknown> }>;
  private readonly producers: SwarmProducer[] = [];
  private readonly members: GroupMember[] = [];
  private readonly keepers: OffsetKeeper[] = [];
  private readonly recoveryPoints = new RecoveryPointWatch();
  private readonly phases: LogPhases;
  private broken: unknown;
  private producing: Promise<void>[] = [];
  private consuming: Promise<void>[] = [];
  private readonly reader: SwarmReader;
  private readonly slowReaders: SlowReaders;
  private readonly admin: Route;
  private readonly trimmed: TrimmedTopic | undefined;

  constructor(sim: Simulation, settings: Readonly<Record<string, string>>, hasJointPowerLosses = false) {
    this.sim = sim;
    const random = sim.random.fork();
    this.random = random;
    const kinds: readonly Durability[] = [
      'process crashes',
      'power losses, each record flushed',
      'power losses, nothing flushed',
    ];
    const drawn = kinds[random.below(kinds.length)] ?? 'process crashes';
    this.durability = hasJointPowerLosses ? 'power losses, each record flushed' : drawn;
    const partitions = 1 + random.below(3);
    this.targets = Array.from({ length: partitions }, (_, partition) => ({ topic: TOPIC, partition }));
    this.slowReaders = new SlowReaders(sim.random.branch('slow readers'));
    this.zookeeper = this.makeZooKeeper();
    this.broker = this.makeBroker(settings);
    const producers = 1 + random.below(3);
    const members = 1 + random.below(3);
    for (let number = 0; number < producers; number++) this.addProducer(number);
    for (let number = 0; number < members; number++) this.addMember(number);
    this.addKeepers(sim.random.branch('offsets'));
    this.admin = this.routeOf('admin');
    this.reader = this.readerOf('checker', this.admin);
    this.trimmed = hasJointPowerLosses
      ? new TrimmedTopic(this.siteOf(this.routeOf('trimmer')), [])
      : undefined;
    this.faults = [
      ...this.drawFaults(),
      ...(hasJointPowerLosses ? jointPowerLosses(sim, [this.zookeeper, this.broker]) : []),
    ];
    this.phases = new LogPhases(sim.random);
    this.description = `1 broker (${this.durability}), ${partitions} partitions, ${producers} producers, ${members} members${this.phases.description}`;
  }

  async start(): Promise<void> {
    this.zookeeper.bringUp();
    await eventually(this.sim, 'ZooKeeper serves at first', () => this.zookeeper.isServing, 10_000);
    this.broker.bringUp();
    await eventually(this.sim, 'the broker serves at first', () => this.broker.isServing, 30_000);
    await this.createTopic();
    await this.trimmed?.create();
    this.producing = this.producers.map((producer) => this.keptInMind(producer.run()));
    this.consuming = this.clients.map((each) => this.keptInMind(each.run()));
  }

  judge(): void {
    if (this.broken !== undefined) throw this.broken;
    // The watch parses segments, which it cannot do after damage.
    if (!this.phases.hasBegun) this.recoveryPoints.look(this.broker.host, this.broker.server?.broker);
    this.trimmed?.check();
    this.history.judge();
  }

  /** The clients that run until the group has caught up. */
  private get clients(): (GroupMember | OffsetKeeper | TrimmedTopic)[] {
    return [...this.members, ...this.keepers, ...(this.trimmed === undefined ? [] : [this.trimmed])];
  }

  /** A background failure fails the run. */
  private async keptInMind(work: Promise<void>): Promise<void> {
    try {
      await work;
    } catch (error) {
      this.broken ??= error;
    }
  }

  async settle(): Promise<void> {
    this.zookeeper.bringUp();
    this.broker.bringUp();
    const { sim } = this;
    const why = (): string => {
      const errors = [this.zookeeper, this.broker].map(
        ({ name, lastError }) => `${name}: ${String(lastError)}`,
      );
      return `The servers said last: ${errors.join('; ')}`;
    };
    const serving = (): boolean => this.zookeeper.isServing && this.broker.isServing;
    await eventually(sim, 'both servers serve', serving, SETTLE_WITHIN_MS, why);
    for (const producer of this.producers) producer.isOver = true;
    let appended = false;
    const appending = this.appendLast().then(() => {
      appended = true;
    });
    void this.keptInMind(appending);
    await eventually(sim, 'every producer is served again', () => appended, SETTLE_WITHIN_MS, why);
    let caughtUp = false;
    const catchingUp = this.groupCatchesUp().then(() => {
      caughtUp = true;
    });
    void this.keptInMind(catchingUp);
    await eventually(sim, 'the group catches up', () => caughtUp, SETTLE_WITHIN_MS, why);
    for (const each of this.clients) each.isOver = true;
    await Promise.all(this.consuming);
    await this.checkIndexes();
    this.history.judgeEnd();
    await this.phases.play(this.siteOf(this.admin));
  }

  private siteOf(route: Route): Site {
    return {
      sim: this.sim,
      route,
      brokers: [this.broker],
      routeOf: (hostName) => this.routeOf(hostName),
      controller: () => 0,
      stateOf: () => ({ leader: 0, isr: [0], replicas: [0] }),
    };
  }

  counts(): Record<string, number> {
    const countOf = (kind: KafkaObservation['kind']): number =>
      this.history.observations.reduce((count, each) => count + (each.kind === kind ? 1 : 0), 0);
    return {
      answers: countOf('acknowledged'),
      fetches: countOf('fetched'),
      commits: countOf('committed'),
      offsetsRead: countOf('offset read'),
      ...this.trimmed?.counts,
      ...this.phases.counts,
      lives: this.broker.life,
      zooKeeperLives: this.zookeeper.life,
    };
  }

  private async createTopic(): Promise<void> {
    const topic = {
      name: TOPIC,
      numPartitions: this.targets.length,
      replicationFactor: 1,
      assignments: [],
      configs: [],
    };
    for (;;) {
      const response = await this.admin.call(0, CreateTopics, 5, { topics: [topic], timeoutMs: 10_000 });
      const code = response?.topics[0]?.errorCode;
      if (code === ErrorCode.NONE || code === ErrorCode.TOPIC_ALREADY_EXISTS) return;
      await this.admin.pause(100);
    }
  }

  private async appendLast(): Promise<void> {
    await Promise.all(this.producing);
    for (const producer of this.producers) await producer.appendForSure();
  }

  private async groupCatchesUp(): Promise<void> {
    for (const target of this.targets) {
      const { highWatermark } = await this.reader.readWhole(target);
      for (;;) {
        const offset = await this.reader.committed({ groupId: GROUP, home: HOME, coordinator: 0 }, target);
        if (offset !== undefined && offset >= highWatermark) break;
        await this.admin.pause(200);
      }
    }
  }

  /** Reads from the middle and by time find the same records as reading from the beginning. */
  private async checkIndexes(): Promise<void> {
    for (const target of this.targets) {
      const { records, highWatermark } = await this.reader.readWhole(target);
      for (let round = 0; round < 10 && highWatermark > 0; round++) {
        const offset = this.random.below(highWatermark);
        await this.reader.fetch(target, offset, { maxWaitMs: 10, maxBytes: 1 });
        const timestamp = records[offset]?.timestamp;
        if (timestamp !== undefined) await this.reader.offsetByTime(target, timestamp);
      }
    }
  }

  private drawFaults(): SystemRun['faults'] {
    const { sim, zookeeper, broker } = this;
    const servers = [zookeeper, broker];
    const hosts = servers.map(({ host }) => host);
    const names = [...sim.network.hosts.keys()];
    const lost = (): void => {
      if (this.durability === 'power losses, nothing flushed') this.history.promiseLapsed();
    };
    const machines = this.durability === 'process crashes' ? [] : [powerLosses([broker], lost)];
    return [
      processKills([broker]),
      processKills([broker]),
      processKills([zookeeper]),
      powerLosses([zookeeper]),
      ...machines,
      ...machines,
      partitions(sim, names, false),
      partitions(sim, names, true),
      isolations(sim, names),
      slowLinks(sim, names),
      brokenConnections(sim, names),
      slowDisks(hosts),
      fullDisks([zookeeper.host]),
      clockJumps([zookeeper.host]),
      endsWithinDiskCalls([broker], machines.length > 0 ? lost : undefined),
      endsWithinDiskCalls([zookeeper], () => {}),
      processPauses(hosts),
      lostResponses(sim, [zookeeper.name, broker.name], names),
      stalledDisks(hosts),
      descriptorExhaustion(hosts),
      ...(this.durability === 'power losses, each record flushed' ? [failedSyncs([broker])] : []),
    ];
  }

  private makeZooKeeper(): SupervisedServer<RunningZooKeeperServer> {
    return new SupervisedServer<RunningZooKeeperServer>({
      sim: this.sim,
      host: this.sim.host('zk1'),
      start: (env) =>
        startZooKeeperServer(env, {
          dataDir: '/data',
          clientPort: ZK_PORT,
          tickTimeMs: 500,
          snapCount: 100,
          preAllocSizeBytes: 16_384,
        }),
      serving: () => {},
      failure: (server) => server.failure,
    });
  }

  private makeBroker(
    overrides: Readonly<Record<string, string>>,
  ): SupervisedServer<{ broker: Broker; failure: Promise<unknown> }> {
    const settings: Record<string, string> = {
      'broker.id': '0',
      listeners: `PLAINTEXT://broker0:${BROKER_PORT}`,
      'log.dirs': '/kafka',
      'zookeeper.connect': `zk1:${ZK_PORT}`,
      'zookeeper.session.timeout.ms': String(2000 + this.random.below(5000)),
      'offsets.topic.num.partitions': '2',
      'offsets.topic.replication.factor': '1',
      'group.initial.rebalance.delay.ms': '0',
      'offsets.retention.check.interval.ms': '2000',
      'group.min.session.timeout.ms': '500',
      ...SMALL,
    };
    if (this.durability !== 'power losses, each record flushed') Object.assign(settings, APACHE_DURABILITY);
    Object.assign(settings, this.slowReaders.settings, overrides);
    const given = Object.entries(settings).map(([key, value]) => ({ key, value, where: 'the simulation' }));
    const journalLimits = drawJournalLimits(this.sim.random.branch('journal'));
    return new SupervisedServer<{ broker: Broker; failure: Promise<unknown> }>({
      sim: this.sim,
      host: this.sim.host('broker0'),
      start: async (env) => {
        let fail: (reason: string) => void = () => {};
        const failure = new Promise<unknown>((resolve) => {
          fail = resolve;
        });
        const { layers } = loadBrokerConfig(given).config;
        // What Windows makes of `log.dirs`. The simulation may run on another system.
        const onWindows = this.sim.host('broker0').disk.protectsOpenFiles && {
          logDirectories: ['C:\\kafka'],
        };
        const broker = await startBroker(env, buildBrokerConfig({ ...layers, ...onWindows }), {
          journalLimits,
          onFatal: (reason) => fail(reason),
        });
        this.checkStartMessages();
        return { broker, failure };
      },
      serving: () => {},
      failure: ({ failure }) => failure,
    });
  }

  /** Before the phases with damage, nothing but a crash happens to the broker's files. */
  private checkStartMessages(): void {
    const line = this.sim.logLines.find(({ text }) => /are missing from|journal of .* is damaged/.test(text));
    if (line !== undefined && !this.phases.hasBegun)
      this.broken ??= new InvariantViolation('a crash is not reported as damage', line.text);
  }

  private routeOf(hostName: string): Route {
    const env = this.slowReaders.envFor(this.sim.host(hostName).env);
    return new ClusterRoute(env, [{ host: 'broker0', port: BROKER_PORT }]);
  }

  private readerOf(name: string, route: Route): SwarmReader {
    return new SwarmReader({ name, route, history: this.history });
  }

  private addProducer(number: number): void {
    const { random, sim, history, targets } = this;
    const name = `producer${number}`;
    this.producers.push(
      new SwarmProducer({
        number,
        targets,
        acks: -1,
        isIdempotent: random.chance(0.7) && !(number === 0 && hasBursts(sim.random)),
        meanThinkMs: 10 + random.below(random.chance(0.5) ? 1000 : 150),
        valueBytes: 1 + random.below(400),
        sendsBursts: hasBursts(sim.random),
        route: this.routeOf(name),
        random: random.fork(),
        history,
        wallMs: () => sim.host(name).env.clock.nowMs(),
      }),
    );
  }

  private addMember(number: number): void {
    const { random, history, targets } = this;
    const name = `member${number}`;
    const route = this.routeOf(name);
    this.members.push(
      new GroupMember({
        name,
        groupId: GROUP,
        home: HOME,
        targets,
        sessionTimeoutMs: 1000 + random.below(5000),
        maxWaitMs: 20 + random.below(500),
        fetchBytes: 200 + random.below(8000),
        departureProbability: random.chance(0.5) ? 0 : random.between(0.001, 0.05),
        route,
        reader: this.readerOf(name, route),
        random: random.fork(),
        history,
      }),
    );
  }

  /** In half of the runs, two clients change the offsets of one group. */
  private addKeepers(random: SimRandom): void {
    if (random.chance(0.5)) return;
    const { history, targets } = this;
    for (const name of ['keeper0', 'keeper1']) {
      const route = this.routeOf(name);
      const group = { groupId: 'kept', home: HOME };
      this.keepers.push(new OffsetKeeper({ name, ...group, targets, route, random: random.fork(), history }));
    }
  }
}
