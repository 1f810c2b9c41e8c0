import assert from 'node:assert/strict';
import { fileURLToPath } from 'node:url';
import { getOrPut } from '../../../src/base/collections.ts';
import { Consumer } from '../../../src/clients/kafka/consumer/consumer.ts';
import { Producer } from '../../../src/clients/kafka/producer/producer.ts';
import { SimRandom } from '../../../src/env/sim/sim-random.ts';
import type { StreamsOptions } from '../../../src/streams/index.ts';
import { Daemon } from '../../../tools/peers/process.ts';
import { countsOf, type Servers, type Stage } from '../exactly-once/stage.ts';

const INSTANCE = fileURLToPath(new URL('instance.js', import.meta.url));
const PARTITIONS = 3;
const INPUTS = ['lines', 'left', 'right'] as const;
const OUTPUTS = ['counts', 'inner', 'outer'] as const;
const HOUR_MS = 3_600_000;
/** Record `n` of each input has the event time `n` steps after the first. */
const STEP_MS = 100;
const INNER_WINDOW_STEPS = 2000 / STEP_MS;

type Output = (typeof OUTPUTS)[number];

/** The numbers of the left and the right records with one key. */
type Sides = Record<'left' | 'right', number[]>;

/**
 * The input and the expected output of instance.ts and CountsAndJoins.java. The grace period of the inner join
 * and the window of the outer join cover the whole run, so the results do not depend on the order of processing.
 */
export class Application {
  readonly name: string;
  /** The records sent to each input. */
  fed = 0;
  private readonly stage: Stage<Servers>;
  private readonly producer: Producer;
  private readonly consumer: Consumer;
  private readonly random = new SimRandom(1);
  private readonly startMs = Date.now() - 3 * HOUR_MS;
  private readonly words = new Map<string, number>();
  private readonly keys = new Map<string, Sides>();
  /** The committed records by output topic. */
  private readonly received = new Map<string, number>();
  private feeding: NodeJS.Timeout | undefined;
  private failure: unknown;
  private areWindowsClosed = false;

  constructor(stage: Stage<Servers>, name: string) {
    const bootstrapServers = stage.cluster.bootstrap;
    this.stage = stage;
    this.name = name;
    this.producer = new Producer(stage.env, { bootstrapServers, deliveryTimeoutMs: 180_000 });
    this.consumer = new Consumer(stage.env, {
      bootstrapServers,
      autoOffsetReset: 'earliest',
      isolationLevel: 'read_committed',
    });
  }

  /** Creates the topics, and sends input until {@link verify}. */
  async feed(): Promise<void> {
    await this.stage.admin.createTopics(
      [...INPUTS, ...OUTPUTS].map((suffix) => ({ name: this.topic(suffix), partitions: PARTITIONS })),
    );
    const fail = (error: unknown): void => {
      this.failure ??= error;
    };
    this.consumer.assign(OUTPUTS.flatMap((output) => this.partitionsOf(output)));
    this.consumer
      .run(({ topic }) => void this.received.set(topic, (this.received.get(topic) ?? 0) + 1))
      .catch(fail);
    this.feeding = setInterval(() => this.sendNext().catch(fail), STEP_MS);
  }

  /** Starts a process with one of our instances. */
  spawn(options: Partial<StreamsOptions>, logName = this.name): Daemon {
    const all = { bootstrapServers: this.stage.cluster.bootstrap, applicationId: this.name, ...options };
    return new Daemon(process.execPath, [INSTANCE, JSON.stringify(all)], {
      logFile: this.stage.logFile(logName),
    });
  }

  /** Waits until each output has as many committed records as the input so far causes. */
  async caughtUp(): Promise<void> {
    const wanted = {
      counts: [...this.words.values()].reduce((sum, count) => sum + count, 0),
      inner: this.joined('inner').length,
      outer: this.joined('outer').length,
    };
    for (const output of OUTPUTS) {
      const topic = this.topic(output);
      await this.stage.until(`${topic} has ${wanted[output]} records`, async () => {
        if (this.failure !== undefined) throw this.failure;
        return (this.received.get(topic) ?? 0) >= Math.max(1, wanted[output]);
      });
    }
  }

  /** Ends the input, stops the instances once they have processed it, and compares what Java's consumer reads. */
  async verify(instances: readonly Daemon[]): Promise<{ summary: string; aborted: number }> {
    clearInterval(this.feeding);
    await this.committed(INPUTS, this.fed);
    await this.closeWindows();
    await this.caughtUp();
    await Promise.all(instances.map((instance) => this.stage.kill(instance, 'SIGTERM')));
    for (const { child } of instances) assert.equal(child.exitCode, 0, 'the exit code after stop()');

    const found = await this.stage.read(OUTPUTS.map((output) => this.topic(output)));
    const records = (output: Output) => found.get(this.topic(output))?.committed ?? [];
    assert.deepEqual(countsOf(records('counts')), this.words);
    for (const join of ['inner', 'outer'] as const) {
      const results = records(join).map(({ key, value }) => `${key} ${value}`);
      assert.deepEqual(results.sort(), this.joined(join).sort());
    }
    const [counts, inner, outer] = OUTPUTS.map((output) => records(output).length);
    return {
      summary: `${counts} counts, ${inner} inner and ${outer} outer join results, each once`,
      aborted: [...found.values()].reduce(
        (sum, { all, committed }) => sum + all.length - committed.length,
        0,
      ),
    };
  }

  async close(): Promise<void> {
    clearInterval(this.feeding);
    await Promise.all([this.producer.close({ timeoutMs: 0 }), this.consumer.close({ timeoutMs: 0 })]);
  }

  private async sendNext(): Promise<void> {
    const number = this.fed++;
    const timestamp = this.startMs + number * STEP_MS;
    const words = ['all', `common${number % 7}`, `rare${this.random.below(200)}`];
    for (const word of words) this.words.set(word, (this.words.get(word) ?? 0) + 1);
    const line = {
      topic: this.topic('lines'),
      partition: number % PARTITIONS,
      value: words.join(' '),
      timestamp,
    };
    const sides = (['left', 'right'] as const).map((side) => {
      // A key occurs for 20 seconds, twice on each side on average: some pairs are outside the inner join's
      // window, and some records have no match.
      const key = `k${(number >> 1) + this.random.below(100)}`;
      getOrPut(this.keys, key, () => ({ left: [], right: [] }))[side].push(number);
      return { topic: this.topic(side), key, value: `${number}`, timestamp };
    });
    await this.producer.sendMany([line, ...sides]);
  }

  /** Advances each task's stream time, so that the outer join emits the records without a match. */
  private async closeWindows(): Promise<void> {
    const timestamp = this.startMs + 2 * HOUR_MS;
    // One key in several partitions would stop the application.
    await this.producer.sendMany(
      this.partitionsOf('left').map((place) => ({
        ...place,
        key: `last${place.partition}`,
        value: '',
        timestamp,
      })),
    );
    this.areWindowsClosed = true;
    await this.committed(['left'], this.fed + PARTITIONS);
  }

  private async committed(inputs: readonly string[], count: number): Promise<void> {
    for (const topic of inputs.map((input) => this.topic(input)))
      await this.stage.until(
        `${count} records of ${topic} are committed`,
        async () => (await this.stage.committed(this.name, topic)) === count,
      );
  }

  /** The results of a join for the input so far. */
  private joined(join: 'inner' | 'outer'): string[] {
    return [...this.keys].flatMap(([key, { left, right }]) => {
      const orNull = (numbers: number[]): (number | null)[] =>
        join === 'outer' && this.areWindowsClosed && numbers.length === 0 ? [null] : numbers;
      return orNull(left).flatMap((one) =>
        orNull(right)
          .filter((other) => join === 'outer' || Math.abs(Number(one) - Number(other)) <= INNER_WINDOW_STEPS)
          .map((other) => `${key} ${one}+${other}`),
      );
    });
  }

  private partitionsOf(suffix: string): { topic: string; partition: number }[] {
    return Array.from({ length: PARTITIONS }, (_, partition) => ({ topic: this.topic(suffix), partition }));
  }

  private topic(suffix: string): string {
    return `${this.name}-${suffix}`;
  }
}
