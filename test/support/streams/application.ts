import assert from 'node:assert/strict';
import { stringSerde } from '../../../src/clients/kafka/common/serde.ts';
import { Consumer } from '../../../src/clients/kafka/consumer/consumer.ts';
import type { DatabaseDirectory } from '../../../src/env/sorted-database.ts';
import { Streams, type StreamsOptions, type Topology, topic } from '../../../src/streams/index.ts';
import { recordedLog } from '../recorded-log.ts';
import { CONNECTION, type OneBroker } from './one-broker.ts';

export const texts = (name: string) => topic(name, { key: stringSerde, value: stringSerde });

interface ApplicationOptions extends Partial<StreamsOptions> {
  /** Default: 2. */
  readonly instances?: number;
  readonly directory?: DatabaseDirectory;
}

/** A record can change instances at each repartition topic, and `caughtUp` covers one instance. */
const ROUNDS = 3;

/** The running instances of the application `app`, with default options apart from quicker heartbeats. */
export class Application<T> {
  readonly instances: Streams<T>[];
  readonly warnings: string[] = [];
  /** The messages with which instances have stopped. */
  readonly errors: string[] = [];
  private readonly ended: Promise<unknown>[];

  constructor(
    { env }: OneBroker,
    built: Topology<T>,
    { instances = 2, directory, ...options }: ApplicationOptions = {},
  ) {
    const all = { ...CONNECTION, applicationId: 'app', heartbeatIntervalMs: 200, ...options };
    const logged = { ...env, log: recordedLog(this.warnings) };
    this.instances = Array.from({ length: instances }, () =>
      directory === undefined
        ? new Streams(logged, built, all)
        : new Streams(logged, built, { stateDirectory: '/state', ...all }, async () => directory),
    );
    this.ended = this.instances.map((one) =>
      one.run().catch((error: Error) => this.errors.push(error.message)),
    );
  }

  /** Waits until each instance has caught up or failed. */
  async settle(): Promise<this> {
    for (let round = 0; round < ROUNDS; round++)
      await Promise.all(this.instances.map((one, index) => one.caughtUp().catch(() => this.ended[index])));
    return this;
  }

  /** Settles and stops. Resolves to the errors. */
  async finish(): Promise<string[]> {
    await this.settle();
    await Promise.all([...this.instances.map((one) => one.stop()), ...this.ended]);
    return this.errors;
  }
}

/** Runs the application until it has caught up, and asserts that no instance fails. */
export async function runToEnd(
  setup: OneBroker,
  built: Topology<unknown>,
  options?: ApplicationOptions,
): Promise<void> {
  assert.deepEqual(await new Application(setup, built, options).finish(), []);
}

/** Runs the application, and asserts that every instance stops with such an error. Resolves to the first one. */
export async function runToFailure(
  setup: OneBroker,
  built: Topology<unknown>,
  expected: RegExp,
  options?: ApplicationOptions,
): Promise<string> {
  const application = await new Application(setup, built, options).settle();
  // The remaining instances take over the tasks of a failed one.
  await setup.cluster.sim.advance(2000);
  const errors = await application.finish();
  assert.equal(errors.length, application.instances.length, `${errors}`);
  for (const error of errors) assert.match(error, expected);
  return errors[0] ?? '';
}

/** The committed records of a topic with one partition, as keys and values. */
export async function committedRows({ env }: OneBroker, name: string): Promise<[unknown, unknown][]> {
  await using consumer = new Consumer(env, {
    ...CONNECTION,
    isolationLevel: 'read_committed',
    autoOffsetReset: 'earliest',
    keyDeserializer: stringSerde,
    valueDeserializer: stringSerde,
  });
  consumer.assign([{ topic: name, partition: 0 }]);
  const rows: [unknown, unknown][] = [];
  for (;;) {
    const records = await consumer.poll({ timeoutMs: 500 });
    if (records.length === 0) return rows;
    for (const { key, value } of records) rows.push([key, value]);
  }
}
