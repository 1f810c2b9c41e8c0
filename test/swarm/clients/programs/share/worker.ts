import { isKafkaError } from '../../../../../src/clients/kafka/common/kafka-error.ts';
import type { ConsumerRecord } from '../../../../../src/clients/kafka/consumer/state/consumer-record.ts';
import { deadLetters } from '../../../../../src/clients/kafka/dead-letters.ts';
import type {
  HandlerContext,
  ShareErrorAction,
  ShareRunOptions,
} from '../../../../../src/clients/kafka/handlers/handler-types.ts';
import type { AcknowledgeType } from '../../../../../src/clients/kafka/share/acknowledge-type.ts';
import { ShareConsumer } from '../../../../../src/clients/kafka/share/share-consumer.ts';
import type { ShareConsumerOptions } from '../../../../../src/clients/kafka/share/share-options.ts';
import type { SimRandom } from '../../../../../src/env/sim/sim-random.ts';
import { CallbackError, type ClientProcess } from '../../client-process.ts';
import { inRange, pick, weighted } from '../../draw.ts';
import type { World } from '../../world.ts';
import { DEAD_LETTER_TOPIC, type Delivered, placeOf, type ShareModel } from './model.ts';

export type WorkerOptions = ShareConsumerOptions<Buffer, string>;
export type RunDraw = Omit<ShareRunOptions, 'onError' | 'signal' | 'then'> & {
  readonly hasDeadLetters: boolean;
  readonly onError: 'release' | 'reject' | 'either' | 'default';
};

export function drawAcknowledgement(random: SimRandom): AcknowledgeType {
  return weighted<AcknowledgeType>(random, [
    [5, 'accept'],
    [2, 'release'],
    [1, 'reject'],
    [2, 'renew'],
  ]);
}

/** One share consumer, and the model of what its program holds. Every method is one API call with its checks. */
export class ShareWorker {
  readonly consumer: ShareConsumer<Buffer, string>;
  readonly isExplicit: boolean;
  /** Polls, loops and runs that have not ended. */
  readers = 0;
  private readonly world: World;
  private readonly model: ShareModel;
  private readonly process: ClientProcess;
  private readonly options: WorkerOptions;
  /** Returned, and not acknowledged yet. */
  private inHand: Delivered[] = [];
  /** Implicit mode: the last records of loops that were left. Only a commit accepts them. */
  private readonly left: Delivered[] = [];
  private readonly renewed = new WeakSet<Delivered>();
  private readonly aborts = new Set<AbortController>();
  private stops = 0;

  constructor(
    world: World,
    model: ShareModel,
    process: ClientProcess,
    options: WorkerOptions,
    random: SimRandom,
  ) {
    this.world = world;
    this.model = model;
    this.process = process;
    this.options = options;
    this.isExplicit = options.acknowledgementMode === 'explicit';
    const valueDeserializer = this.drawDeserializer(random);
    const onAcknowledged = (): void => {
      if (isFailing && !world.isCalm && random.chance(0.2))
        throw new CallbackError('onAcknowledged has failed');
    };
    const isFailing = random.chance(0.1);
    this.consumer = new ShareConsumer(process.env, { ...options, valueDeserializer, onAcknowledged });
  }

  poll(timeoutMs: number): Promise<Delivered[]> {
    return this.read(async (signal) => {
      this.acceptImplicitly();
      const topics = this.consumer.subscription;
      const records = await this.consumer.poll({ timeoutMs, signal });
      for (const record of records) this.got(record, topics);
      this.inHand.push(...records);
      return records;
    });
  }

  /** A loop that ends after `count` records, or when its body throws. */
  iterate(count: number, random: SimRandom): Promise<void> {
    const body = this.process.drawCallback(random, 2 * this.model.rules.lockMs);
    return this.read(async (signal) => {
      let seen = 0;
      let topics = this.consumer.subscription;
      this.acceptImplicitly();
      for await (const record of this.consumer.records({ signal })) {
        this.got(record, topics);
        this.inHand.push(record);
        try {
          await body();
          this.acknowledgeAll(() => (this.world.isCalm ? 'accept' : drawAcknowledgement(random)));
          if (++seen === count) throw new CallbackError('the loop is left');
        } catch (error) {
          if (!this.isExplicit) this.left.push(...this.inHand.splice(0));
          throw error;
        }
        this.acceptImplicitly();
        topics = this.consumer.subscription;
      }
    });
  }

  run({ onError: action, hasDeadLetters, ...options }: RunDraw, random: SimRandom): Promise<void> {
    const { consumer, model, world } = this;
    const body = this.process.drawCallback(random, 3 * model.rules.lockMs);
    const stopChance = random.chance(0.2) ? 0.1 : 0;
    const { stops } = this;
    let running = 0;
    const handler = async (record: Delivered, { signal }: HandlerContext): Promise<void> => {
      const startMs = world.sim.nowMs;
      model.got(record);
      if (++running > (options.concurrency ?? 1)) world.violate('concurrency is limited', `${running} calls`);
      if (this.stops !== stops) world.violate('no handler begins after stop()', placeOf(record));
      try {
        await body();
        if (!world.isCalm && random.chance(stopChance))
          await (random.chance(0.7) ? this.stop() : this.close());
      } finally {
        running--;
        this.checkSignal(record, signal, world.sim.nowMs - startMs);
      }
      if (!signal.aborted) model.allow(consumer.memberId, 'accept', placeOf(record));
    };
    const onError = (_: unknown, record: ConsumerRecord<unknown, unknown>): ShareErrorAction => {
      const chosen =
        action === 'either' || action === 'default' ? pick(random, ['release', 'reject'] as const) : action;
      const letter = hasDeadLetters ? String(record.value ?? record.unparsed?.value) : undefined;
      if (chosen === 'reject') model.allow(consumer.memberId, 'reject', placeOf(record), letter);
      return chosen;
    };
    return this.read((signal) => {
      this.acceptImplicitly();
      // biome-ignore lint/suspicious/noThenProperty: the option has this name
      const letters = hasDeadLetters ? { then: deadLetters(DEAD_LETTER_TOPIC) } : {};
      return consumer.run(handler, {
        ...options,
        ...(action !== 'default' && { ...letters, onError }),
        signal,
      });
    });
  }

  /** In implicit mode the call is refused. */
  acknowledgeOne(type: AcknowledgeType, random: SimRandom): void {
    const record = this.inHand[random.below(Math.max(1, this.inHand.length))];
    if (record !== undefined) this.acknowledge(record, type);
  }

  acknowledgeAll(typeOf: () => AcknowledgeType): void {
    if (this.isExplicit) for (const record of [...this.inHand]) this.acknowledge(record, typeOf());
  }

  commit(timeoutMs: number): Promise<unknown> {
    this.acceptImplicitly();
    for (const record of this.left) this.model.allow(this.consumer.memberId, 'accept', placeOf(record));
    return this.consumer.commit({ timeoutMs });
  }

  stop(): Promise<void> {
    this.stops++;
    return this.consumer.stop();
  }

  close(timeoutMs = 30_000): Promise<void> {
    this.stops++;
    return this.consumer.close({ timeoutMs });
  }

  /** Aborts the signals of the polls, loops and runs in progress. */
  abort(): void {
    this.stops++;
    for (const abort of this.aborts) abort.abort(new CallbackError('aborted'));
  }

  private acknowledge(record: Delivered, type: AcknowledgeType): void {
    this.consumer.acknowledge(record, type);
    this.inHand = this.inHand.filter((one) => one !== record);
    if (type === 'renew') this.renewed.add(record);
    else if (type !== 'release') this.model.allow(this.consumer.memberId, type, placeOf(record));
  }

  private acceptImplicitly(): void {
    if (this.isExplicit) return;
    for (const record of this.inHand.splice(0))
      this.model.allow(this.consumer.memberId, 'accept', placeOf(record));
  }

  /** `earlier` is the subscription when the call began. */
  private got(record: Delivered, earlier: readonly string[]): void {
    this.model.got(record);
    if (!this.renewed.has(record) && ![...earlier, ...this.consumer.subscription].includes(record.topic))
      this.world.violate('only subscribed topics are delivered', placeOf(record));
  }

  private checkSignal(record: Delivered, signal: AbortSignal, tookMs: number): void {
    const { world, model } = this;
    const { canRenew, lockMs } = model.rules;
    if (!canRenew && tookMs > lockMs && !signal.aborted)
      world.violate('an expired lock aborts the signal', `${placeOf(record)} after ${tookMs} ms`);
    if (canRenew && signal.aborted && /lock/.test(signal.reason.message) && !model.hasFaults)
      world.violate('without faults a handler keeps its lock', `${placeOf(record)} after ${tookMs} ms`);
  }

  private async read<T>(call: (signal: AbortSignal) => Promise<T>): Promise<T> {
    const abort = new AbortController();
    this.aborts.add(abort);
    this.readers++;
    try {
      return await call(abort.signal);
    } catch (error) {
      if (isKafkaError(error, 'INVALID_STATE') && error.message.includes('cannot be acknowledged'))
        this.world.fail(error);
      throw error;
    } finally {
      this.readers--;
      this.aborts.delete(abort);
    }
  }

  private drawDeserializer(random: SimRandom): NonNullable<WorkerOptions['valueDeserializer']> {
    const { world, model } = this;
    const failChance = random.chance(0.25) ? random.between(0.01, 0.2) : 0;
    const deserialize = (bytes: Buffer): string => {
      const value = bytes.toString();
      if (world.isCalm || !random.chance(failChance)) return value;
      for (const { log, offset } of this.options.onUnparsable === 'skip' ? world.logs.withValue(value) : [])
        model.allow(
          this.consumer.memberId,
          'reject',
          placeOf({ topic: log.topic, partition: log.partition, offset }),
        );
      throw new CallbackError('the deserializer has failed');
    };
    if (random.chance(0.6)) return { deserialize };
    const slowChance = random.between(0, 0.3);
    return {
      deserializeAsync: async (bytes: Buffer) => {
        if (!world.isCalm && random.chance(slowChance))
          await this.process.sleep(inRange(random, 0, 2 * model.rules.lockMs));
        if (!world.isCalm && random.chance(failChance))
          throw Object.assign(new CallbackError('try again'), { retriable: true });
        return deserialize(bytes);
      },
    };
  }
}
