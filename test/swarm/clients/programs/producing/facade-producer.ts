import { partitionerWith } from '../../../../../src/clients/kafkajs/common/partitioners.ts';
import { CompatKafka } from '../../../../../src/clients/kafkajs/kafka.ts';
import type { Admin } from '../../../../../src/clients/kafkajs/types/admin.ts';
import type { KafkaConfig } from '../../../../../src/clients/kafkajs/types/common.ts';
import type {
  PartitionerArgs,
  Producer,
  ProducerBatch,
  ProducerConfig,
  Transaction,
} from '../../../../../src/clients/kafkajs/types/producer.ts';
import type { SimRandom } from '../../../../../src/env/sim/sim-random.ts';
import { CallbackError, type ClientProcess } from '../../client-process.ts';
import { inRange, pick } from '../../draw.ts';
import { STABLE_TOPIC, type World } from '../../world.ts';
import { Sender, type SendPlan, type Sends, type Sent } from './sends.ts';
import type { ModelTransaction, TransactionModel } from './transaction-model.ts';

export interface FacadeOptions {
  readonly kafka: KafkaConfig;
  readonly producer: ProducerConfig;
  /** How often the partitioner throws. */
  readonly failChance: number;
}

export function drawFacadeOptions(world: World, process: ClientProcess, random: SimRandom): FacadeOptions {
  const idempotent = pick(random, [undefined, undefined, undefined, true, false]);
  const retry = {
    initialRetryTime: random.chance(0.1) ? 0 : inRange(random, 20, 500),
    maxRetryTime: inRange(random, 20, 10_000),
    factor: random.between(0, 0.5),
    multiplier: random.between(1, 3),
    ...(random.chance(0.7) && { retries: inRange(random, idempotent ? 1 : 0, 20) }),
  };
  // Whatever `retry` says, only the first pauses are shorter than 100 ms.
  process.retryBackoffMs = Math.max(10, Math.min(100, retry.initialRetryTime / 2, retry.maxRetryTime));
  return {
    kafka: {
      brokers: [...world.bootstrapServers],
      clientId: process.name,
      connectionTimeout: inRange(random, 200, 10_000),
      requestTimeout: inRange(random, 500, 30_000),
      retry,
    },
    producer: {
      ...(idempotent !== undefined && { idempotent }),
      transactionalId: 'id',
      transactionTimeout: random.chance(0.5) ? 900_000 : inRange(random, 1000, 60_000),
      allowAutoTopicCreation: random.chance(0.5),
      metadataMaxAge: inRange(random, 300, 300_000),
      ...(random.chance(0.5) && { maxInFlightRequests: inRange(random, 1, 10) }),
    },
    failChance: random.chance(0.2) ? random.between(0.01, 0.1) : 0,
  };
}

/** A transaction of the facade, and its model. */
export interface Handle {
  readonly transaction: Transaction;
  readonly model: ModelTransaction;
}

type How = Omit<ProducerBatch, 'topicMessages'>;

interface Dependencies {
  readonly world: World;
  readonly process: ClientProcess;
  readonly options: FacadeOptions;
  readonly sends: Sends;
  readonly model: TransactionModel;
  /** All producers with the transactional id. */
  readonly all: readonly FacadeProducer[];
}

/** A producer of the kafkajs facade whose calls are recorded in the models of sends and transactions. */
export class FacadeProducer {
  readonly process: ClientProcess;
  readonly admin: Admin;
  /** The transaction that was begun last. */
  handle: Handle | undefined;
  /** The last call of `transaction()` has failed. */
  isRefused = false;
  private readonly given: Dependencies;
  private readonly producer: Producer;
  /** Messages keep their order among the sends with the same `acks`, and among those of transactions. */
  private readonly senders: Readonly<Record<'replicated' | 'unreplicated' | 'transactional', Sender>>;
  /** What the partitioner has chosen, by value. */
  private readonly partitions = new Map<unknown, number>();
  /** The producers that had the transactional id when `transaction()` was first called. */
  private predecessors: readonly FacadeProducer[] | undefined;
  private isFenced = false;

  constructor(given: Dependencies) {
    const { world, process, options } = given;
    this.given = given;
    this.process = process;
    const { random } = process.env;
    const choose = partitionerWith(random, undefined)();
    const partitioner = (args: PartitionerArgs): number => {
      if (!world.isCalm && random.float() < options.failChance)
        throw new CallbackError('the partitioner has failed');
      const partition = choose(args);
      this.partitions.set(args.message.value, partition);
      return partition;
    };
    const kafka = new CompatKafka(process.env, options.kafka, () => () => undefined);
    this.producer = kafka.producer({ ...options.producer, createPartitioner: () => partitioner });
    this.admin = kafka.admin();
    this.senders = {
      replicated: new Sender(process, {
        idempotence: options.producer.idempotent ?? options.kafka.retry?.retries !== 0,
      }),
      unreplicated: new Sender(process, { idempotence: false, acks: 1 }),
      transactional: new Sender(process, {}),
    };
  }

  get isAlive(): boolean {
    return this.senders.transactional.isAlive;
  }

  get hasBegun(): boolean {
    return this.predecessors !== undefined;
  }

  connect(): Promise<void> {
    return this.producer.connect();
  }

  disconnect(): Promise<void> {
    return this.given.sends.drain(this.senders.replicated, () => this.producer.disconnect());
  }

  send(plan: SendPlan, how: How): Promise<string> {
    const sender = how.acks === -1 ? this.senders.replicated : this.senders.unreplicated;
    return this.given.sends.record(sender, plan, (list) => this.write(this.producer, list, how));
  }

  async begin(): Promise<Handle> {
    const { all, model } = this.given;
    this.predecessors ??= all.filter(({ handle }) => handle !== undefined);
    this.isRefused = true;
    const transaction = await this.producer.transaction();
    this.isRefused = false;
    for (const predecessor of this.predecessors) predecessor.isFenced = true;
    this.handle = { transaction, model: model.begin() };
    return this.handle;
  }

  sendIn({ transaction, model }: Handle, plan: SendPlan, how: How): Promise<string> {
    return this.given.sends.record(this.senders.transactional, plan, (list) => {
      for (const sent of list) this.given.model.addRecord(model, sent);
      return this.write(transaction, list, how);
    });
  }

  async sendOffsets({ transaction, model }: Handle): Promise<string> {
    const offset = this.given.model.addOffset(model);
    const partitions = [{ partition: 0, offset: String(offset.unique) }];
    await transaction.sendOffsets({
      consumerGroupId: 'group',
      topics: [{ topic: STABLE_TOPIC, partitions }],
    });
    offset.isAcknowledged = true;
    return offset.name;
  }

  async commit({ transaction, model }: Handle): Promise<void> {
    model.requestCommit(this.isFenced);
    await transaction.commit();
    model.isCommitted = true;
  }

  async abort({ transaction, model }: Handle): Promise<void> {
    await transaction.abort();
    model.aborted();
  }

  /** Returns where each message went. Only the first of each partition has a reported offset. */
  private async write(to: Producer | Transaction, list: readonly Sent[], how: How) {
    const topicMessages = list.map(({ target: { topic, partition, key }, value }) => ({
      topic,
      messages: [{ value, key: key ?? null, ...(partition !== undefined && { partition }) }],
    }));
    const [single] = topicMessages.length === 1 ? topicMessages : [];
    const reports = await (single ? to.send({ ...how, ...single }) : to.sendBatch({ ...how, topicMessages }));
    return list.map(({ target: { topic }, value }) => {
      const partition = this.partitions.get(value) ?? -1;
      const index = reports.findIndex(
        (report) => report.topicName === topic && report.partition === partition,
      );
      return { partition, offset: index < 0 ? -1 : Number(reports.splice(index, 1)[0]?.baseOffset) };
    });
  }
}
