import type { TopicPartition } from '../../../../src/clients/kafka/cluster/cluster-metadata.ts';
import { Consumer } from '../../../../src/clients/kafka/consumer/consumer.ts';
import type { IsolationLevel } from '../../../../src/clients/kafka/consumer/consumer-options.ts';
import { stringSerde } from '../../../../src/clients/kafka/serde.ts';
import type { SimRandom } from '../../../../src/env/sim/sim-random.ts';
import type { Call } from '../call.ts';
import { type ClientProcess, isClientError } from '../client-process.ts';
import { inRange, pick, weighted } from '../draw.ts';
import type { ClientProgram, ProgramRun } from '../program.ts';
import { STABLE_TOPIC, type World } from '../world.ts';

export const consumerProgram: ClientProgram = {
  name: 'consumer',
  apis: ['Fetch', 'ListOffsets', 'Metadata', 'OffsetForLeaderEpoch'],
  needsRecords: true,
  build: (world, random) => new ConsumerRun(world, random),
};

const PARTITION: TopicPartition = { topic: STABLE_TOPIC, partition: 0 };

/** One consumer that polls, pauses and seeks in an assigned partition. */
class ConsumerRun implements ProgramRun {
  readonly description: string;
  private readonly world: World;
  private readonly process: ClientProcess;
  private readonly consumer: Consumer<Buffer, string>;
  private readonly isolation: IsolationLevel;
  /** The model of the consumer. */
  private position = 0;
  private delivered = 0;

  constructor(world: World, random: SimRandom) {
    this.world = world;
    this.process = world.process('app');
    this.isolation = pick(random, ['read_committed', 'read_uncommitted'] as const);
    const options = {
      ...this.process.drawOptions(random),
      isolationLevel: this.isolation,
      autoOffsetReset: 'earliest' as const,
      maxPollRecords: inRange(random, 1, 500),
      maxPartitionFetchBytes: inRange(random, 1, 2 ** 20),
    };
    this.description = JSON.stringify(options);
    this.consumer = new Consumer(this.process.env, { ...options, valueDeserializer: stringSerde });
  }

  start(): void {
    this.consumer.assign([PARTITION]);
  }

  drawCall(random: SimRandom): Call {
    const { consumer, process } = this;
    const timeoutMs = inRange(random, 0, 2000);
    const seek = (): string => {
      this.position = random.below((this.world.log(PARTITION)?.end ?? 0) + 1);
      consumer.seek(PARTITION, this.position);
      return `offset ${this.position}`;
    };
    const [text, run] = weighted<readonly [string, () => unknown]>(random, [
      [6, [`consumer.poll({ timeoutMs: ${timeoutMs} })`, () => this.poll(timeoutMs)]],
      [1, ['consumer.pause()', () => consumer.pause()]],
      [2, ['consumer.resume()', () => consumer.resume()]],
      [1, ['consumer.seek(...)', seek]],
    ]);
    return { process, text, run };
  }

  async settle(): Promise<void> {
    const { world, consumer } = this;
    consumer.resume();
    let isReading = true;
    const read = async (): Promise<void> => {
      while (isReading) {
        await this.poll(500).catch((error: unknown) => {
          if (!isClientError(error)) throw error;
          return this.process.sleep(100);
        });
      }
    };
    const reading = read().catch((error: unknown) => world.fail(error));
    await world.eventually('every record is delivered', () => {
      const next = world.log(PARTITION)?.next(this.position, this.isolation);
      return next === undefined ? undefined : `offset ${next.offset} is not`;
    });
    isReading = false;
    await Promise.all([reading, consumer.close()]);
  }

  counts(): { answers: number } {
    return { answers: this.delivered };
  }

  private async poll(timeoutMs: number): Promise<string> {
    const records = await this.consumer.poll({ timeoutMs });
    for (const { offset, value } of records) {
      const expected = this.world.log(PARTITION)?.next(this.position, this.isolation);
      if (expected?.offset !== offset || expected.value !== value)
        this.world.violate(
          'records are delivered in order',
          `got offset ${offset}, expected ${expected?.offset}`,
        );
      this.position = offset + 1;
      this.delivered++;
    }
    return `offsets [${records.map(({ offset }) => offset)}]`;
  }
}
