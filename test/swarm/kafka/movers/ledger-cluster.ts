import { Admin } from '../../../../src/clients/kafka/admin/admin.ts';
import { isKafkaError, KafkaError } from '../../../../src/clients/kafka/common/kafka-error.ts';
import { Consumer } from '../../../../src/clients/kafka/consumer/consumer.ts';
import type { IsolationLevel } from '../../../../src/clients/kafka/consumer/state/consumer-options.ts';
import { Producer } from '../../../../src/clients/kafka/producer/producer.ts';
import type { SimRandom } from '../../../../src/env/sim/sim-random.ts';
import type { Simulation } from '../../../../src/env/sim/simulation.ts';
import type { Fault } from '../../faults.ts';
import { History } from '../../invariant.ts';
import { eventually } from '../../liveness.ts';
import { clusterFaults } from '../cluster/cluster-faults.ts';
import { CommittedLogs } from '../cluster/committed-logs.ts';
import { Durability } from '../cluster/durability.ts';
import type { ClusterObservation, Observation } from '../cluster/observation.ts';
import { PartitionNames } from '../cluster/partition-names.ts';
import { bringUpAll, troubleOf } from '../cluster/recovery.ts';
import * as clusterRules from '../cluster/rules.ts';
import { BROKER_PORT, type BrokerChanges, Brokers, ZooKeeperServers } from '../cluster/servers.ts';
import type { ClusterShape, TopicShape } from '../cluster/shape.ts';
import { ZooKeeperTap } from '../cluster/zookeeper-tap.ts';
import {
  abortedIsUnseen,
  ENTRIES,
  LEDGER,
  LEDGER_PARTITIONS,
  type LedgerLine,
  MovedOnce,
  readLine,
  seenWhole,
} from './ledger.ts';

const BROKERS = 3;
const SETTLE_WITHIN_MS = 600_000;
const WITHOUT_END = 0x7fff_ffff;
const SETTINGS = {
  'transaction.state.log.num.partitions': '2',
  'transaction.state.log.replication.factor': '3',
};

export function drawShape(random: SimRandom): ClusterShape {
  const topic = (name: string, partitions: number): TopicShape => ({
    name,
    partitions,
    replicationFactor: BROKERS,
    minIsr: 1 + random.below(2),
    unclean: false,
    keys: undefined,
  });
  return {
    brokers: BROKERS,
    zooKeepers: random.chance(0.5) ? 3 : 1,
    logDirs: 1 + random.below(2),
    // Acknowledged records must survive all faults: here a lost log tail is a failure.
    durability: random.chance(0.5) ? 'process crashes' : 'power losses, each record flushed',
    topics: [topic(ENTRIES, 1 + random.below(3)), topic(LEDGER, LEDGER_PARTITIONS)],
    producers: 1,
    members: 1 + random.below(3),
    readers: 1,
    sessionTimeoutMs: 1500 + random.below(3000),
    lagTimeMs: 1000 + random.below(4000),
    protocol: undefined,
    adminPauseMs: undefined,
  };
}

/**
 * Three brokers with the entries and ledger topics, a producer of entries, a consumer of the ledger, and
 * their invariants.
 */
export class LedgerCluster {
  readonly sim: Simulation;
  readonly zooKeepers: ZooKeeperServers;
  readonly brokers: Brokers;
  private readonly names = new PartitionNames();
  /** How many entries each partition has got. */
  private readonly entries: number[];
  /** No more entries come. */
  isFed = false;
  isFeeding = false;
  private readonly shape: ClusterShape;
  private readonly random: SimRandom;
  readonly tap: ZooKeeperTap;
  /** No election excuses a loss. After a power failure, a replica outside the ISR may lead if its log continues a member's. */
  private readonly durability = new Durability(() => undefined);
  private readonly moved = new MovedOnce();
  private readonly history: History<Observation | LedgerLine>;
  private working = 0;
  private broken: unknown;
  private isOver = false;

  constructor(sim: Simulation, random: SimRandom, shape: ClusterShape, changes: BrokerChanges) {
    this.durability.forbidLapses();
    this.sim = sim;
    this.random = random;
    this.shape = shape;
    const { partitions = 1 } = shape.topics[0] ?? {};
    this.entries = Array.from({ length: partitions }, () => 0);
    this.history = this.makeHistory();
    const tell = (observation: ClusterObservation): void => {
      this.durability.see(observation);
      this.history.record(observation);
    };
    const { names } = this;
    this.tap = new ZooKeeperTap(names, tell, shape.minIsr);
    const parts = { sim, shape, names, tell };
    this.zooKeepers = new ZooKeeperServers(parts, this.tap, changes.zooKeeperSecurity);
    this.brokers = new Brokers(parts, { ...changes, settings: { ...SETTINGS, ...changes.settings } });
  }

  get bootstrapServers(): string[] {
    return this.brokers.servers.map(({ name }) => `${name}:${BROKER_PORT}`);
  }

  /** Network faults affect the hosts that exist by now. */
  makeFaults(): Fault[] {
    const { sim, tap, brokers, zooKeepers, shape } = this;
    const powerLost = (): void => undefined;
    return clusterFaults({ ...shape, sim, tap, brokers, zooKeepers, powerLost });
  }

  bringUp(): Promise<void> {
    return bringUpAll(this, SETTLE_WITHIN_MS);
  }

  /** A background failure fails the run, and the run waits for the work to end. */
  keepInMind(work: Promise<void>): void {
    this.working++;
    work.then(
      () => this.working--,
      (error: unknown) => this.fail(error),
    );
  }

  fail(error: unknown): void {
    this.broken ??= error;
  }

  judge(): void {
    if (this.broken !== undefined) throw this.broken;
    this.zooKeepers.look();
    this.brokers.forgetDead();
    this.brokers.look();
    this.durability.look((...which) => this.brokers.heardOf(...which));
    this.history.judge();
  }

  /** `missing` describes what is still outstanding, and finally returns undefined. */
  waitFor(what: string, missing: () => string | undefined): Promise<void> {
    const why = (): string => `${missing()}. ${troubleOf(this)}`;
    return eventually(this.sim, what, () => missing() === undefined, SETTLE_WITHIN_MS, why);
  }

  /** All other programs have been asked to stop. */
  async end(): Promise<void> {
    this.isOver = true;
    await this.waitFor('all programs end', () => (this.working > 0 ? `${this.working} go on` : undefined));
    this.judgeEnd();
  }

  judgeEnd(): void {
    this.history.judgeEnd();
  }

  counts(): Record<string, number> {
    return {
      answers: this.entries.reduce((sum, count) => sum + count, 0),
      lives: this.brokers.servers.reduce((sum, { life }) => sum + life, 0),
    };
  }

  async createTopics(): Promise<void> {
    await using admin = new Admin(this.sim.host('feeder').env, { bootstrapServers: this.bootstrapServers });
    for (const { name, partitions, replicationFactor, minIsr } of this.shape.topics) {
      const configs = { 'min.insync.replicas': String(minIsr) };
      await admin.createTopics([{ name, partitions, replicationFactor, configs }]).catch((error: unknown) => {
        // The response to an earlier attempt may have been lost.
        if (!isKafkaError(error, 'TOPIC_ALREADY_EXISTS')) throw error;
      });
    }
  }

  /** Produces entries, several at a time. An entry is identified by its position. */
  async feed(mostAtOnce: number, onWritten?: (partition: number, end: number) => void): Promise<void> {
    const { sim, random, entries, bootstrapServers } = this;
    const { env } = sim.host('feeder');
    const producer = new Producer(env, {
      bootstrapServers,
      allowAutoTopicCreation: false,
      requestTimeoutMs: 2000,
      deliveryTimeoutMs: WITHOUT_END,
      maxBlockMs: WITHOUT_END,
      retryBackoffMs: 20,
      retryBackoffMaxMs: 200,
    });
    const meanPauseMs = 20 + random.below(300);
    this.isFeeding = true;
    while (!this.isFed) {
      await new Promise<void>((resolve) => {
        env.timers.after(random.between(0, 2 * meanPauseMs), resolve);
      });
      const burst = Array.from({ length: 1 + random.below(mostAtOnce) }, async () => {
        const partition = random.below(entries.length);
        const { offset } = await producer.send({ topic: ENTRIES, partition, value: 'entry' });
        entries[partition] = Math.max(entries[partition] ?? 0, offset + 1);
        onWritten?.(partition, offset + 1);
      });
      await Promise.all(burst);
    }
    this.isFeeding = false;
    await producer.close();
  }

  /** Consumes the committed records of the ledger as they arrive. */
  async read(
    isolationLevel: IsolationLevel,
    onLine?: (line: LedgerLine, offset: number) => void,
  ): Promise<void> {
    const consumer = new Consumer(this.sim.host('reader').env, {
      bootstrapServers: this.bootstrapServers,
      isolationLevel,
      autoOffsetReset: 'earliest',
      allowAutoCreateTopics: false,
      fetchMaxWaitMs: 200,
      metadataMaxAgeMs: 2000,
    });
    consumer.assign(
      Array.from({ length: LEDGER_PARTITIONS }, (_, partition) => ({ topic: LEDGER, partition })),
    );
    while (!this.isOver) {
      const records = await consumer.poll({ timeoutMs: 500 }).catch((error: unknown) => {
        if (error instanceof KafkaError && error.retriable) return [];
        throw error;
      });
      for (const { partition, offset, value } of records) {
        const line = readLine(partition, String(value));
        this.history.record(line);
        onLine?.(line, offset);
      }
    }
    await consumer.close();
  }

  /** Describes the outstanding entries; undefined when all are copied. */
  unmoved(): string | undefined {
    for (const [partition, count] of this.entries.entries()) {
      for (let to = 0; to < LEDGER_PARTITIONS; to++) {
        const moved = this.moved.moved(to, partition);
        if (moved < count)
          return `${moved} of ${count} entries of partition ${partition} are in partition ${to} of the ledger`;
      }
    }
    return undefined;
  }

  private makeHistory(): History<Observation | LedgerLine> {
    const verdicts = new clusterRules.Verdicts(new CommittedLogs(this.durability));
    return new History([
      verdicts,
      clusterRules.electionSafety(),
      clusterRules.leaderCompleteness(verdicts),
      clusterRules.logMatching(verdicts),
      abortedIsUnseen(),
      this.moved,
      seenWhole(),
    ]);
  }
}
