import { pause } from '../../../src/base/pause.ts';
import type { TopicPartition } from '../../../src/clients/kafka/cluster/cluster-metadata.ts';
import { KafkaError } from '../../../src/clients/kafka/common/kafka-error.ts';
import { Producer } from '../../../src/clients/kafka/producer/producer.ts';
import type { Env } from '../../../src/env/env.ts';
import type { SimRandom } from '../../../src/env/sim/sim-random.ts';
import type { Call } from './call.ts';
import { inRange, pick, weighted } from './draw.ts';
import { TOPICS, type World } from './world.ts';

type Ending = 'no transaction' | 'commit' | 'abort' | 'left open';

const TRANSACTIONAL_IDS = ['writer-1', 'writer-2'];
const KEYS = 5;

/**
 * Writes the records that programs read, with unique values. A write may fail: the model takes from the logs what was
 * written.
 */
export class Writer {
  private readonly world: World;
  private readonly env: Env;
  private readonly hasTransactions: boolean;
  /** By transactional id; the empty string is the producer without one. */
  private readonly producers = new Map<string, Producer>();
  private readonly queues = new Map<string, Promise<void>>();
  private values = 0;
  private pending = 0;

  constructor(world: World, random: SimRandom) {
    this.world = world;
    this.env = world.sim.host('writer').env;
    this.hasTransactions = random.chance(0.6);
  }

  drawCall(random: SimRandom): Call {
    const ending = !this.hasTransactions
      ? 'no transaction'
      : weighted<Ending>(random, [
          [2, 'no transaction'],
          [4, 'commit'],
          [3, 'abort'],
          [0.5, 'left open'],
        ]);
    const id = ending === 'no transaction' ? '' : TRANSACTIONAL_IDS[random.chance(0.8) ? 0 : 1];
    const topic = random.chance(0.4) ? pick(random, TOPICS) : undefined;
    const [batches, size] = [inRange(random, 1, 3), inRange(random, 1, 6)];
    return {
      process: undefined,
      text: `write ${batches} x ${size} records to each partition of ${topic ?? 'all topics'}, ${ending} ${id}`,
      run: () =>
        this.enqueue(id ?? '', ending, async (producer) => {
          const partitions = this.world.partitions().filter((one) => one.topic === (topic ?? one.topic));
          for (let batch = 0; batch < batches; batch++) await this.send(producer, partitions, size);
        }),
    };
  }

  /** Ends all writes and transactions, then adds a last record to each partition. */
  async finish(): Promise<void> {
    const { world } = this;
    await world.eventually('the writes end', () =>
      this.pending > 0 ? `${this.pending} are pending` : undefined,
    );
    const ends = world.partitions().map((one) => ({ one, end: world.log(one)?.end ?? 0 }));
    const unwritten = (): TopicPartition[] =>
      ends.filter(({ one, end }) => world.log(one)?.end === end).map(({ one }) => one);
    await world.eventually('each partition gets a last record', () => {
      const partitions = unwritten();
      if (partitions.length > 0 && this.pending === 0)
        void this.enqueue('', 'no transaction', (producer) => this.send(producer, partitions, 1));
      return partitions.length + this.pending > 0 ? `not written: ${JSON.stringify(partitions)}` : undefined;
    });
    await Promise.all([...this.producers.values()].map((producer) => producer.close({ timeoutMs: 0 })));
  }

  private async send(producer: Producer, partitions: readonly TopicPartition[], size: number): Promise<void> {
    const records = partitions.flatMap((one) =>
      Array.from({ length: size }, () => ({
        ...one,
        key: `k${this.values % KEYS}`,
        value: `v${this.values++}`,
      })),
    );
    await producer.sendMany(records);
  }

  private enqueue(id: string, ending: Ending, work: (producer: Producer) => Promise<void>): Promise<void> {
    this.pending++;
    const done = (this.queues.get(id) ?? Promise.resolve())
      .then(() => this.write(id, ending, work))
      .catch((error: unknown) => this.world.fail(error))
      .finally(() => this.pending--);
    this.queues.set(id, done);
    return done;
  }

  private async write(
    id: string,
    ending: Ending,
    work: (producer: Producer) => Promise<void>,
  ): Promise<void> {
    const known = this.producers.get(id);
    const producer = known ?? this.createProducer(id);
    this.producers.set(id, producer);
    try {
      if (id !== '' && known === undefined) await producer.initTransactions();
      if (id !== '') producer.beginTransaction();
      await work(producer);
      if (ending === 'left open') await pause(this.env.timers, 1500);
      if (ending === 'commit') await producer.commitTransaction();
      else if (id !== '') await producer.abortTransaction();
    } catch (error) {
      if (!(error instanceof KafkaError)) throw error;
      this.producers.delete(id);
      await producer.close({ timeoutMs: 0 });
      await pause(this.env.timers, 100);
    }
  }

  private createProducer(id: string): Producer {
    return new Producer(this.env, {
      bootstrapServers: this.world.bootstrapServers,
      allowAutoTopicCreation: false,
      requestTimeoutMs: 1000,
      deliveryTimeoutMs: 1500,
      maxBlockMs: 1500,
      retryBackoffMs: 30,
      ...(id === '' ? {} : { transactionalId: id, transactionTimeoutMs: 3000 }),
    });
  }
}
