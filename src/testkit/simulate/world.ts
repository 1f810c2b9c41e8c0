import { isRetriable } from '../../clients/kafka/common/kafka-error.ts';
import { stringSerde } from '../../clients/kafka/common/serde.ts';
import { Consumer } from '../../clients/kafka/consumer/consumer.ts';
import { Producer } from '../../clients/kafka/producer/producer.ts';
import type { SimRandom } from '../../env/sim/sim-random.ts';
import { refuseUnknown, wholeNumber } from '../common/checks.ts';
import { pass, type Stage, textOfError } from './stage.ts';
import { type ProcessMain, SupervisedProcess } from './supervised-process.ts';

export interface SpawnOptions {
  /** Number of processes that run the function. They are named `NAME-1`, `NAME-2` and so on. */
  readonly count?: number;
  /** With `false`, no fault targets the process. Use this for code that is not under test. */
  readonly faults?: boolean;
}

export interface FedRecord {
  readonly key?: string;
  readonly value: string;
  readonly partition?: number;
  readonly headers?: Readonly<Record<string, string>>;
}

export interface WatchedRecord {
  readonly partition: number;
  readonly offset: number;
  readonly key: string | null;
  readonly value: string | null;
}

/** The API that a program uses to set up a run. */
export interface World {
  readonly seed: number;
  /** Starts a process. It is restarted if it throws or is killed, and finishes when `main` returns. */
  spawn(name: string, main: ProcessMain, options?: SpawnOptions): void;
  /**
   * Produces each record once and in order, at random times while faults occur. A number generates that many
   * records with values `TOPIC-1`, `TOPIC-2` and so on, over five keys. Returns the records.
   */
  feed(topic: string, records: number | readonly FedRecord[]): readonly FedRecord[];
  /** Returns a list to which the topic's committed records are appended. */
  watch(topic: string): readonly WatchedRecord[];
  /** Returns a random number in [0, 1). */
  random(): number;
}

const WITHOUT_END = 0x7fff_ffff;
const KEYS = 5;
const MAX_PROCESSES = 100;
const MAX_RECORDS = 1_000_000;
const START_WITHIN_MS = 50;
/** The machine that runs `feed` and `watch`. No process can have this name. */
const OUTSIDE = '(outside)';

/** Implements {@link World} for one run. */
export class RunWorld implements World {
  readonly seed: number;
  readonly processes: SupervisedProcess[] = [];
  /** The processes that faults may target. */
  readonly targets: SupervisedProcess[] = [];
  /** Number of fed records that are not yet acknowledged. */
  unwritten = 0;
  private readonly stage: Stage;
  private readonly topics: ReadonlyMap<string, number>;
  private readonly draws: SimRandom;
  private feeder: Producer | undefined;

  /** `topics` maps each topic to its partition count. */
  constructor(stage: Stage, topics: ReadonlyMap<string, number>) {
    this.seed = stage.sim.seed;
    this.stage = stage;
    this.topics = topics;
    this.draws = stage.sim.random.branch('world');
  }

  readonly random = (): number => this.draws.float();

  readonly spawn = (name: string, main: ProcessMain, options: SpawnOptions = {}): void => {
    const { sim } = this.stage;
    if (typeof name !== 'string' || !/^\w[\w .-]*$/.test(name) || typeof main !== 'function') {
      throw new TypeError('spawn takes a name of letters, digits, dots and dashes, and a function');
    }
    refuseUnknown('spawn', options, ['count', 'faults']);
    if (typeof (options.faults ?? true) !== 'boolean')
      throw new TypeError(
        'the faults option of spawn must be true or false: choose fault kinds with the faults option of simulate',
      );
    const count = wholeNumber('count', options.count ?? 1, 1, MAX_PROCESSES);
    for (let number = 1; number <= count; number++) {
      const own = options.count === undefined ? name : `${name}-${number}`;
      if (sim.network.hosts.has(own))
        throw new TypeError(`there is a machine ${own} already: spawn needs another name`);
      const spawned = new SupervisedProcess(this.stage, own, main);
      this.processes.push(spawned);
      if (options.faults !== false) this.targets.push(spawned);
      sim.schedule(this.draws.between(0, START_WITHIN_MS), `start ${own}`, () => spawned.bringUp());
    }
  };

  readonly feed = (topic: string, given: number | readonly FedRecord[]): readonly FedRecord[] => {
    const { sim, bootstrapServers, durationMs } = this.stage;
    this.partitionsOf('feed', topic);
    const records = Array.isArray(given) ? [...given] : numbered(topic, given as number);
    this.feeder ??= new Producer(sim.host(OUTSIDE).env, {
      ...this.stage.outsideOptions,
      bootstrapServers,
      deliveryTimeoutMs: WITHOUT_END,
      maxBlockMs: WITHOUT_END,
      requestTimeoutMs: 5000,
    });
    const { feeder } = this;
    // Send some records in bursts, as under load.
    let atMs = this.draws.between(0, durationMs);
    const times = records.map(() => {
      if (this.draws.chance(0.5)) atMs = this.draws.between(0, durationMs);
      return atMs;
    });
    times.sort((a, b) => a - b);
    this.unwritten += records.length;
    this.inBackground(`feed of ${topic}`, async () => {
      const sends: Promise<unknown>[] = [];
      for (const [index, record] of records.entries()) {
        const pauseMs = (times[index] ?? 0) - (times[index - 1] ?? 0);
        if (pauseMs > 0) await pass(sim, pauseMs);
        sends.push(
          feeder.send({ topic, ...record }).then(() => this.unwritten--, this.failOf(`feed of ${topic}`)),
        );
      }
      await Promise.all(sends);
    });
    return records;
  };

  readonly watch = (topic: string): readonly WatchedRecord[] => {
    const { sim, bootstrapServers } = this.stage;
    const length = this.partitionsOf('watch', topic);
    const consumer = new Consumer(sim.host(OUTSIDE).env, {
      ...this.stage.outsideOptions,
      bootstrapServers,
      isolationLevel: 'read_committed',
      autoOffsetReset: 'earliest',
      keyDeserializer: stringSerde,
      valueDeserializer: stringSerde,
      fetchMaxWaitMs: 4000,
      requestTimeoutMs: 5000,
    });
    consumer.assign(Array.from({ length }, (_, partition) => ({ topic, partition })));
    const seen: WatchedRecord[] = [];
    this.inBackground(`watch of ${topic}`, async () => {
      for (;;) {
        const records = await consumer.poll().catch((error: unknown) => {
          if (isRetriable(error)) return [];
          throw error;
        });
        for (const { partition, offset, key, value } of records) seen.push({ partition, offset, key, value });
      }
    });
    return seen;
  };

  private partitionsOf(who: string, topic: string): number {
    const count = this.topics.get(topic);
    if (count !== undefined) return count;
    throw new TypeError(`${who} needs the topic ${topic} among the topics of simulate`);
  }

  private inBackground(what: string, work: () => Promise<void>): void {
    work().catch(this.failOf(what));
  }

  private failOf(what: string): (cause: unknown) => void {
    return (cause) => this.stage.fail({ rule: `the ${what} goes on`, detail: textOfError(cause), cause });
  }
}

function numbered(topic: string, count: number): FedRecord[] {
  const length = wholeNumber('the number of records to feed', count, 0, MAX_RECORDS);
  return Array.from({ length }, (_, index) => ({
    key: `key-${index % KEYS}`,
    value: `${topic}-${index + 1}`,
  }));
}
