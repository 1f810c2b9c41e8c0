import type { SimRandom } from '../../../../src/env/sim/sim-random.ts';
import type { Call } from '../call.ts';
import type { ClientProcess } from '../client-process.ts';
import { inRange, pick, weighted } from '../draw.ts';
import type { ClientProgram, ProgramRun } from '../program.ts';
import { TOPICS, type World } from '../world.ts';
import { describeOptions, drawProducerOptions, type Options } from './producing/options.ts';
import { untilSuccess } from './producing/retry.ts';
import { Client, drawSend, Sends } from './producing/sends.ts';

export const producerProgram: ClientProgram = {
  name: 'producer',
  apis: ['Produce', 'Produce', 'Produce', 'Metadata', 'InitProducerId'],
  needsRecords: false,
  // A small limit makes the producer split batches.
  brokerSettings: (random) => (random.chance(0.4) ? { 'message.max.bytes': '1000' } : {}),
  build: (world, random) => new ProducerRun(world, random),
};

/** A producer without transactions, idempotent or not. */
class ProducerRun implements ProgramRun {
  readonly description: string;
  private readonly world: World;
  private readonly process: ClientProcess;
  private readonly options: Options;
  private readonly sends: Sends;
  private readonly strayChance: number;
  private client: Client;

  constructor(world: World, random: SimRandom) {
    this.world = world;
    this.process = world.process('app');
    this.options = {
      ...drawProducerOptions(world, this.process, random),
      ...(random.chance(0.25) && {
        idempotence: false,
        acks: pick(random, [0, 1, 'all'] as const),
        retries: inRange(random, 0, 100),
        maxInFlightRequests: inRange(random, 1, 20),
      }),
    };
    this.strayChance = random.between(0, 0.7);
    this.description = describeOptions(this.options);
    this.sends = new Sends(world);
    this.client = new Client(this.process, this.options);
  }

  drawCall(random: SimRandom): Call {
    const { sends, process } = this;
    if (random.chance(0.05)) return this.world.requestFaults.drawCall(random, ['Produce']);
    const plan = drawSend(random, this.strayChance);
    const topic = pick(random, TOPICS);
    const closing = random.chance(0.5) ? {} : { timeoutMs: inRange(random, 0, 2000) };
    const close = (client: Client) => sends.drain(client, () => client.producer.close(closing));
    const replace = (): Promise<void> => {
      const closed = close(this.client);
      this.client = new Client(process, this.options);
      return closed;
    };
    const [text, run] = weighted<readonly [string, () => unknown]>(random, [
      [30, [plan.text, () => sends.send(this.client, plan)]],
      [3, ['flush()', () => sends.drain(this.client, () => this.client.producer.flush())]],
      [1, ['room()', () => this.client.producer.room()]],
      [1, [`partitionsFor(${topic})`, () => this.client.producer.partitionsFor(topic)]],
      [0.2, [`close(${JSON.stringify(closing)})`, () => close(this.client)]],
      [0.6, [`close(${JSON.stringify(closing)}); producer = new Producer()`, replace]],
    ]);
    return { process, text: `producer.${text}`, run };
  }

  async settle(): Promise<void> {
    const { world, sends, process } = this;
    if (this.client.producer.metrics().isClosed) this.client = new Client(process, this.options);
    const { client } = this;
    for (const target of world.partitions()) {
      const log = world.log(target);
      if (log === undefined) continue;
      const { end } = log;
      await untilSuccess(
        world,
        process,
        `a record is written to ${target.topic}-${target.partition}`,
        async () => {
          // A deletion may still be in progress. With acks 0 or 1 a send can succeed without a write.
          while (world.log(target) === log && (log.end === end || this.options.idempotence !== false)) {
            await sends.send(client, { text: '', targets: [target] });
            if (this.options.idempotence !== false) return;
            await process.sleep(200);
          }
        },
      );
    }
    await untilSuccess(world, process, 'the producer closes', () =>
      sends.drain(client, () => client.producer.close()),
    );
    const { bufferedBytes } = client.producer.metrics();
    if (bufferedBytes !== 0) world.violate('the buffer is released', `${bufferedBytes} bytes are left`);
    sends.judgeEnd();
  }

  counts(): { answers: number } {
    return { answers: this.sends.acknowledged };
  }
}
