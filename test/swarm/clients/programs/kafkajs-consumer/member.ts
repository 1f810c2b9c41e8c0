import type { TopicPartition } from '../../../../../src/clients/kafka/cluster/cluster-metadata.ts';
import { CompatKafka } from '../../../../../src/clients/kafkajs/kafka.ts';
import type { KafkaConfig, KafkaMessage } from '../../../../../src/clients/kafkajs/types/common.ts';
import type {
  Consumer,
  ConsumerConfig,
  ConsumerRunConfig,
  EachBatchPayload,
  EachMessagePayload,
} from '../../../../../src/clients/kafkajs/types/consumer.ts';
import { KafkaJSError } from '../../../../../src/clients/kafkajs/types/errors.ts';
import type { SimRandom } from '../../../../../src/env/sim/sim-random.ts';
import { ApiKey } from '../../../../../src/wire/kafka/apis.ts';
import { CallbackError, type ClientProcess } from '../../client-process.ts';
import { inRange } from '../../draw.ts';
import type { ModelRecord } from '../../log-model.ts';
import type { World } from '../../world.ts';
import { type GroupModel, keyOf } from './group-model.ts';

export function isKafkaJSError(error: unknown): boolean {
  return error instanceof KafkaJSError && !isProgramFault(error);
}

function isProgramFault(error: unknown): boolean {
  if (!(error instanceof Error)) return false;
  return (
    !(error instanceof KafkaJSError || error instanceof CallbackError) || error.cause instanceof TypeError
  );
}

/** One consumer, its handlers, and the model of what it must deliver next. A restarted process gets a new one. */
export class Member {
  readonly consumer: Consumer;
  /** Of the calls of `subscribe` that have resolved. */
  readonly topics = new Set<string>();
  /** Of the last `GROUP_JOIN`; empty during an eager rebalance and after a stop. */
  assigned: readonly TopicPartition[] = [];
  /** The partitions whose handlers are running. */
  readonly active = new Set<string>();
  autoCommit = true;
  delivered = 0;
  /** Grows whenever the assignment may change. */
  epoch = 0;
  private readonly world: World;
  private readonly model: GroupModel;
  private readonly process: ClientProcess;
  /** By partition, where processing must continue. Unknown until a handler or a seek has set it in this epoch. */
  private readonly cursors = new Map<string, number>();
  private readonly seeks = new Map<string, number>();
  private syncedGeneration = 0;
  private generation = 0;
  private isStable = false;

  constructor(
    world: World,
    model: GroupModel,
    process: ClientProcess,
    kafka: KafkaConfig,
    config: ConsumerConfig,
  ) {
    this.world = world;
    this.model = model;
    this.process = process;
    const consumer = new CompatKafka(process.env, kafka, () => () => undefined).consumer(config);
    this.consumer = consumer;
    world.requestListeners.push(({ process: from, apiKey, request, response }) => {
      if (from === process && apiKey === ApiKey.SyncGroup && !(response as { errorCode?: number }).errorCode)
        this.syncedGeneration = Math.max(
          this.syncedGeneration,
          (request as { generationId: number }).generationId,
        );
    });
    consumer.on('consumer.group_join', ({ payload: { memberAssignment } }) => {
      this.nextEpoch(true, `joins: ${JSON.stringify(memberAssignment)}`);
      this.generation = this.syncedGeneration;
      this.assigned = Object.entries(memberAssignment).flatMap(([topic, partitions]) =>
        partitions.map((partition) => ({ topic, partition })),
      );
    });
    consumer.on('consumer.rebalancing', () => this.nextEpoch(false, 'rebalances'));
    consumer.on('consumer.stop', () => {
      this.nextEpoch(false, 'has stopped');
      if (this.active.size > 0)
        world.violate('stop waits for the handlers', `${process.name}: ${[...this.active]}`);
    });
    consumer.on('consumer.crash', ({ payload: { error, restart } }) => {
      world.note(`    ${process.name} crashes${restart ? ' and restarts' : ''}: ${error}`);
      if (isProgramFault(error)) world.fail(error);
    });
  }

  get isRunning(): boolean {
    try {
      this.consumer.resume([]);
      return true;
    } catch (error) {
      if (error instanceof KafkaJSError) return false;
      throw error;
    }
  }

  async subscribe(topics: readonly (string | RegExp)[], fromBeginning: boolean): Promise<void> {
    await this.consumer.subscribe({ topics: [...topics], fromBeginning });
    for (const topic of topics) if (typeof topic === 'string') this.topics.add(topic);
  }

  seek(place: TopicPartition, offset: number): void {
    this.consumer.seek({ ...place, offset: String(offset) });
    this.model.sought(place, offset);
    const key = keyOf(place);
    this.seeks.set(key, (this.seeks.get(key) ?? 0) + 1);
    const isKnown = this.isStable && offset !== -1 && offset <= (this.model.logOf(place)?.end ?? -3);
    if (isKnown) this.cursors.set(key, Math.max(0, offset));
    else this.cursors.delete(key);
  }

  /** Draws the options and the handler of a call of `run`. */
  drawRun(random: SimRandom): { text: string; run(member: Member): Promise<void> } {
    const options = {
      autoCommit: random.chance(0.75),
      autoCommitInterval: random.chance(0.3) ? inRange(random, 0, 2000) : null,
      autoCommitThreshold: random.chance(0.3) ? inRange(random, 1, 20) : null,
      partitionsConsumedConcurrently: inRange(random, 1, 4),
      eachBatchAutoResolve: random.chance(0.5),
    };
    const isBatch = random.chance(0.5);
    const work = this.process.drawCallback(random.fork(), random.chance(0.2) ? 5000 : 200);
    return {
      text: `run({ ${isBatch ? 'eachBatch' : 'eachMessage'}, ...${JSON.stringify(options)} })`,
      run: (member) => {
        const handler = { options, work, random };
        if (!member.isRunning) member.autoCommit = options.autoCommit;
        return member.consumer.run({
          ...options,
          ...(isBatch
            ? {
                eachBatch: (payload) =>
                  member.exclusive(payload.batch, options, () => member.eachBatch(payload, handler)),
              }
            : {
                eachMessage: (payload) =>
                  member.exclusive(payload, options, () => member.eachMessage(payload, handler)),
              }),
        });
      },
    };
  }

  private nextEpoch(isStable: boolean, what: string): void {
    this.world.note(`    ${this.process.name} ${what}`);
    this.epoch++;
    this.isStable = isStable;
    this.assigned = [];
    this.cursors.clear();
  }

  private async exclusive(
    place: TopicPartition,
    options: ConsumerRunConfig,
    handle: () => Promise<void>,
  ): Promise<void> {
    const key = keyOf(place);
    if (this.active.has(key) || this.active.size >= (options.partitionsConsumedConcurrently ?? 1))
      this.world.violate(
        'limited concurrency',
        `${this.process.name} handles ${key} beside ${[...this.active]}`,
      );
    if (
      this.consumer
        .paused()
        .some(({ topic, partitions }) => topic === place.topic && partitions.includes(place.partition))
    )
      this.world.violate('a paused partition is not delivered', `${this.process.name} got ${key}`);
    this.active.add(key);
    try {
      await handle();
    } finally {
      this.active.delete(key);
    }
  }

  private async eachMessage(payload: EachMessagePayload, handler: Handler): Promise<void> {
    const record = this.receive(payload, payload.message);
    const advance = this.cursorOf(payload);
    await this.handle(record, payload, handler);
    advance(record);
  }

  private async eachBatch(payload: EachBatchPayload, handler: Handler): Promise<void> {
    const { batch } = payload;
    const { options, random } = handler;
    const advance = this.cursorOf(batch);
    const [first] = batch.messages;
    let record = first && this.receive(batch, first);
    for (const message of batch.messages) {
      if (payload.isStale()) return;
      if (message !== first) {
        if (!payload.isRunning()) return;
        if (!options.eachBatchAutoResolve && !this.world.isCalm && random.chance(0.1)) return;
        const expected = record?.log.next(record.offset + 1, this.model.isolation);
        record = this.world.logs.find(
          batch.topic,
          batch.partition,
          Number(message.offset),
          String(message.value),
        );
        if (record !== expected)
          this.world.violate(
            'a batch is complete',
            `${keyOf(batch)} has ${message.offset}, not ${expected?.offset}`,
          );
      }
      await this.handle(record, payload, handler);
      if (options.eachBatchAutoResolve && random.chance(0.5)) continue;
      payload.resolveOffset(message.offset);
      advance(record);
      if (random.chance(0.3)) await payload.commitOffsetsIfNecessary();
    }
    advance(record);
  }

  private async handle(
    record: ModelRecord | undefined,
    { heartbeat, pause }: EachMessagePayload | EachBatchPayload,
    { options, work, random }: Handler,
  ): Promise<void> {
    await work();
    if (record === undefined) return;
    this.model.processed.add(record);
    this.delivered++;
    if (random.chance(0.3)) await heartbeat();
    if (!this.world.isCalm && random.chance(0.03))
      this.process.env.timers.after(inRange(random, 0, 1000), pause());
    const { topic, partition } = record.log;
    if (!options.autoCommit && random.chance(0.2) && this.model.logOf(record.log) === record.log)
      await this.consumer.commitOffsets([{ topic, partition, offset: String(record.offset + 1) }]);
  }

  private receive(place: TopicPartition, { offset, value }: KafkaMessage): ModelRecord | undefined {
    const { world, model, process } = this;
    const record = world.logs.find(place.topic, place.partition, Number(offset), String(value));
    const what = `${process.name} got ${keyOf(place)} at ${offset}`;
    if (record === undefined) {
      world.violate('a delivered record is in the log', what);
      return undefined;
    }
    model.delivered(process.name, this.generation, record);
    const cursor = this.cursors.get(keyOf(place));
    if (cursor === undefined || model.logOf(place) !== record.log) return record;
    const expected = record.log.next(cursor, model.isolation);
    if (expected !== record)
      world.violate('records are delivered in order', `${what}, not at ${expected?.offset}`);
    return record;
  }

  /** Returns a function that moves the cursor past a record, unless a seek or a rebalance has come in between. */
  private cursorOf(place: TopicPartition): (record: ModelRecord | undefined) => void {
    const key = keyOf(place);
    const [epoch, seeks] = [this.epoch, this.seeks.get(key)];
    return (record) => {
      if (epoch !== this.epoch || seeks !== this.seeks.get(key) || record === undefined) return;
      this.cursors.set(key, record.offset + 1);
    };
  }
}

interface Handler {
  readonly options: ConsumerRunConfig;
  readonly work: () => Promise<void> | undefined;
  readonly random: SimRandom;
}
