import { Consumer } from '../../../../src/clients/kafka/consumer/consumer.ts';
import { Producer } from '../../../../src/clients/kafka/producer/producer.ts';
import { InvariantViolation } from '../../invariant.ts';
import { type Context, electPreferredLeaders, reassign } from './operations.ts';

type Values = Map<string, string | null>;

const CONFIGS = {
  'cleanup.policy': 'compact',
  'segment.ms': '300',
  'delete.retention.ms': '500',
  'min.cleanable.dirty.ratio': '0',
};

/** A compacted topic with one partition, and the values that were committed to it. */
export class CompactedTopic {
  readonly name: string;
  private readonly context: Context;
  private readonly producer: Producer;
  private readonly committed: Values = new Map();
  private updates = 0;

  private constructor(context: Context, name: string) {
    this.context = context;
    this.name = name;
    this.producer = new Producer(...context.cluster.client('operator', { transactionalId: name }));
  }

  static async create(context: Context, name: string, replicas: number[]): Promise<CompactedTopic> {
    await context.cluster.admin.createTopics([{ name, assignments: [replicas], configs: CONFIGS }]);
    const topic = new CompactedTopic(context, name);
    await topic.producer.initTransactions();
    return topic;
  }

  /** Returns the record's offset. The call is timed. */
  async commit(key: string, value: string | null): Promise<number> {
    const what = `a transaction on ${this.name}`;
    this.context.waits.begin(what);
    const { offset } = await this.producer.transaction(() =>
      this.producer.send({ topic: this.name, key, value }),
    );
    this.context.waits.end(what);
    this.committed.set(key, value);
    return offset;
  }

  /** Commits a new value of one key, which lets the segment roll. */
  update(): Promise<number> {
    return this.commit('updates', String(++this.updates));
  }

  /** Writes a record before `work`, and aborts its transaction afterwards. */
  async abortAfter(work: () => Promise<unknown>): Promise<void> {
    await this.producer.beginTransaction();
    await this.producer.send({ topic: this.name, key: 'aborted', value: 'value' });
    await work();
    await this.producer.abortTransaction();
  }

  /** Updates the topic, and reads the last value of each key from the leader, including tombstones. */
  async read(): Promise<Values> {
    const { cluster } = this.context;
    const lastOffset = await this.update();
    await using consumer = new Consumer(
      ...cluster.client('operator', { autoOffsetReset: 'earliest', isolationLevel: 'read_committed' }),
    );
    consumer.assign([{ topic: this.name, partition: 0 }]);
    const values: Values = new Map();
    await cluster.until(`${this.name} is read`, async () => {
      const records = await consumer.poll({ timeoutMs: 500 });
      for (const { key, value } of records) values.set(String(key), value?.toString() ?? null);
      return records.some(({ offset }) => offset >= lastOffset);
    });
    return values;
  }

  /** Lets each replica lead in turn, and compares its values with the committed ones. */
  async checkReplicas(replicas: readonly number[]): Promise<void> {
    const { cluster } = this.context;
    for (const id of replicas) {
      await reassign(cluster, [this.name], () => [id, ...replicas.filter((other) => other !== id)]);
      await electPreferredLeaders(cluster);
      const values = await this.read();
      const wrong = [...new Set([...values.keys(), ...this.committed.keys()])].filter(
        (key) => (values.get(key) ?? null) !== (this.committed.get(key) ?? null),
      );
      if (wrong.length > 0) {
        const text = `broker ${id} has wrong values for these keys of ${this.name}: ${wrong.join(', ')}`;
        throw new InvariantViolation('equal final values', text);
      }
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.producer.close();
  }
}
