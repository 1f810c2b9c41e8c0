import type { Partitioner } from '../../../../../src/clients/kafka/producer/partitioners.ts';
import type { ProducerOptions } from '../../../../../src/clients/kafka/producer/producer-options.ts';
import type { SimRandom } from '../../../../../src/env/sim/sim-random.ts';
import { CallbackError, type ClientProcess } from '../../client-process.ts';
import { inRange, pick, weighted } from '../../draw.ts';
import type { World } from '../../world.ts';

export type Options = ProducerOptions<string, string>;

/** A record without padding fits into this, with the header of its batch. */
const MIN_BYTES = 400;

/** The options that every kind of producer has, with serializers and partitioners that are slow or throw. */
export function drawProducerOptions(world: World, process: ClientProcess, random: SimRandom): Options {
  const common = process.drawOptions(random);
  // Requests that time out while they are still on their way are what makes a producer's retries difficult.
  const requestTimeoutMs = random.chance(0.5)
    ? inRange(random, 300, 1000)
    : (common.requestTimeoutMs ?? 1000);
  const lingerMs = inRange(random, 0, 200);
  const failChance = random.chance(0.2) ? random.between(0.01, 0.2) : 0;
  const own = random.fork();
  const mayThrow = (): void => {
    if (!world.isCalm && own.chance(failChance)) throw new CallbackError('the callback has failed');
  };
  const partitioner: Partitioner = ({ partitionCount }) => {
    mayThrow();
    return own.below(partitionCount);
  };
  const callback = process.drawCallback(random.fork(), 500);
  const serialize = (value: string): Buffer => {
    mayThrow();
    return Buffer.from(value);
  };
  const serializeAsync = (value: string) => callback()?.then(() => Buffer.from(value)) ?? Buffer.from(value);
  return {
    ...common,
    requestTimeoutMs,
    ...(random.chance(0.5) && { lingerMs }),
    deliveryTimeoutMs: requestTimeoutMs + Math.max(5, lingerMs) + inRange(random, 0, 60_000),
    ...(random.chance(0.5) && { batchBytes: inRange(random, 0, 2 ** 16) }),
    maxRequestBytes: inRange(random, MIN_BYTES, 2 ** 20),
    bufferBytes: inRange(random, MIN_BYTES, 2 ** 25),
    maxBlockMs: random.chance(0.1) ? inRange(random, 0, 100) : inRange(random, 100, 60_000),
    maxInFlightRequests: inRange(random, 1, 5),
    ...(random.chance(0.3) && { retries: inRange(random, 1, 10) }),
    compression: random.chance(0.7) ? 'none' : pick(random, ['gzip', 'snappy', 'lz4', 'zstd'] as const),
    partitioner: pick(random, ['default', 'uniformSticky', 'roundRobin', partitioner] as const),
    allowAutoTopicCreation: random.chance(0.5),
    ...weighted<Pick<Options, 'valueSerializer'>>(random, [
      [3, {}],
      [1, { valueSerializer: { serialize } }],
      [2, { valueSerializer: { serializeAsync } }],
    ]),
    ...(random.chance(0.3) && {
      interceptors: [
        {
          onSend: (record) => {
            mayThrow();
            return { ...record, headers: { seen: 'yes' } };
          },
          onAcknowledgement: mayThrow,
        },
      ],
    }),
  };
}

export function describeOptions({ bootstrapServers: _, ...options }: Options): string {
  return JSON.stringify(options, (_key, value: unknown) =>
    typeof value === 'function' ? 'function' : value,
  );
}
