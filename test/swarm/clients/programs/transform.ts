import { Admin } from '../../../../src/clients/kafka/admin/admin.ts';
import type { TopicPartition } from '../../../../src/clients/kafka/cluster/cluster-metadata.ts';
import { stringSerde } from '../../../../src/clients/kafka/common/serde.ts';
import { Consumer } from '../../../../src/clients/kafka/consumer/consumer.ts';
import type { ConsumerOptions } from '../../../../src/clients/kafka/consumer/state/consumer-options.ts';
import { deadLetters } from '../../../../src/clients/kafka/dead-letters.ts';
import type {
  TransformHandler,
  TransformOptions,
} from '../../../../src/clients/kafka/handlers/handler-types.ts';
import { Producer } from '../../../../src/clients/kafka/producer/producer.ts';
import type { SimRandom } from '../../../../src/env/sim/sim-random.ts';
import type { Call } from '../call.ts';
import { type ClientProcess, isClientError } from '../client-process.ts';
import { inRange, pick, weighted } from '../draw.ts';
import type { ClientProgram, ProgramRun } from '../program.ts';
import { TOPICS, type World } from '../world.ts';
import { describeOptions, drawProducerOptions, type Options } from './producing/options.ts';
import { untilSuccess } from './producing/retry.ts';
import { FILTERED_KEYS, OUTPUT_TOPIC, TransformModel } from './producing/transform-model.ts';

export const transformProgram: ClientProgram = {
  name: 'transform',
  apis: [
    ...([
      'Produce',
      'AddPartitionsToTxn',
      'AddOffsetsToTxn',
      'TxnOffsetCommit',
      'EndTxn',
      'InitProducerId',
    ] as const),
    ...(['Fetch', 'OffsetFetch', 'Metadata', 'JoinGroup', 'Heartbeat', 'ConsumerGroupHeartbeat'] as const),
  ],
  needsRecords: true,
  build: (world, random) => new TransformRun(world, random),
};

const MODES = ['assign', 'assign', 'range', 'cooperative-sticky', 'KIP-848'] as const;

/** The clients that a process has created last. */
interface Clients {
  readonly consumer: Consumer<string, string>;
  producer: Producer<string, string>;
  /** Before that, `commit()` would be a commit of the program's own. */
  hasTransformed?: true;
}

interface App {
  readonly process: ClientProcess;
  readonly producerOptions: Options;
  readonly consumerOptions: ConsumerOptions<string, string>;
  /** One for each branch of the handler. */
  readonly callbacks: readonly (() => Promise<void> | undefined)[];
  /** Those that are not closed by `kill -9`; the last is the current one. */
  clients: Clients[];
  running: number;
}

/** `producer.transform` in two processes, as members of a group or as successors under one transactional id. */
class TransformRun implements ProgramRun {
  readonly description: string;
  private readonly world: World;
  private readonly random: SimRandom;
  private readonly model: TransformModel;
  private readonly mode: (typeof MODES)[number];
  private readonly apps: readonly [App, App];
  private readonly admin: Admin;
  private readonly sendChance: number;
  private readonly disturbance: number;
  private assigned: readonly TopicPartition[] = [];

  constructor(world: World, random: SimRandom) {
    this.world = world;
    this.random = random.fork();
    this.model = new TransformModel(world);
    this.mode = pick(random, MODES);
    this.sendChance = pick(random, [0, 0.5, 1]);
    this.disturbance = pick(random, [0.1, 0.4, 1]);
    const isIdShared = this.mode === 'assign' || random.chance(0.3);
    const drawApp = (name: string): App =>
      this.drawApp(world.process(name), isIdShared ? 'id' : name, random);
    this.apps = [drawApp('app1'), drawApp('app2')];
    this.admin = new Admin(world.sim.host('output-admin').env, { bootstrapServers: world.bootstrapServers });
    const options = this.apps.flatMap((app) => [app.producerOptions, app.consumerOptions as Options]);
    this.description = `${this.mode}; ${options.map(describeOptions).join('; ')}`;
  }

  async start(): Promise<void> {
    const { world, admin } = this;
    this.assigned = world.partitions();
    const replicationFactor = world.brokers.servers.length;
    await admin.createTopics([{ name: OUTPUT_TOPIC, partitions: 2, replicationFactor }]);
    await admin.close();
    const [app] = this.apps;
    this.transform(app, this.create(app), this.drawTransformOptions(this.random)).catch(
      this.failUnlessExpected,
    );
  }

  drawCall(random: SimRandom): Call {
    const app = pick(random, this.apps);
    const { process } = app;
    const options = this.drawTransformOptions(random);
    const delayMs = random.chance(0.3) ? 0 : inRange(random, 1, 2000);
    const closing = random.chance(0.5) ? {} : { timeoutMs: inRange(random, 0, 2000) };
    const current = (): Clients => app.clients.at(-1) ?? this.create(app);
    const transform = (clients = current()) => this.transform(app, clients, options);
    const deploy = async (): Promise<void> => {
      const clients = this.create(app);
      if (delayMs > 0) await process.sleep(delayMs);
      // The script may have ended meanwhile.
      if (!this.world.isCalm) await transform(clients);
    };
    const restart = (): Promise<void> => {
      process.restart();
      app.clients = [];
      app.running = 0;
      return deploy();
    };
    const replaceProducer = async (): Promise<void> => {
      const clients = current();
      await clients.consumer.stop();
      // Promise reactions of a process that was killed in this turn still run.
      if (this.world.isCalm || !app.clients.includes(clients)) return;
      void clients.producer.close(closing);
      clients.producer = new Producer(process.env, app.producerOptions);
      await transform(clients);
    };
    const resubscribe = async ({ consumer } = current()): Promise<void> => {
      await consumer.unsubscribe().finally(() => this.subscribe(consumer));
    };
    const abortLater = (): Promise<void> => {
      const controller = new AbortController();
      process.env.timers.after(delayMs, () => controller.abort());
      return this.transform(app, current(), { ...options, signal: controller.signal });
    };
    const started = `new clients; after ${delayMs} ms transform(${JSON.stringify(options)})`;
    const rare = this.disturbance;
    const [text, run] = weighted<readonly [string, () => unknown]>(random, [
      [6, ['consumer.status()', () => app.clients.at(-1)?.consumer.status().state]],
      [1, [`transform(${JSON.stringify(options)})`, () => transform()]],
      [1, ['consumer.resume()', () => current().consumer.resume()]],
      [1.5 * rare, [started, deploy]],
      [0.4 * rare, [`kill -9; ${started}`, restart]],
      [0.5 * rare, ['consumer.stop(); producer.close(); transform() with a new producer', replaceProducer]],
      [0.3 * rare, [`transform({ signal }), aborted after ${delayMs} ms`, abortLater]],
      [0.5 * rare, ['consumer.stop()', () => current().consumer.stop()]],
      [0.5 * rare, ['consumer.pause()', () => current().consumer.pause()]],
      [0.3 * rare, ['consumer.commit()', () => current().hasTransformed && current().consumer.commit()]],
      [0.3 * rare, ['consumer.enforceRebalance()', () => current().consumer.enforceRebalance()]],
      [0.3 * rare, ['consumer.unsubscribe(); subscribe or assign again', () => resubscribe()]],
      [0.3 * rare, ['producer.initTransactions()', () => current().producer.initTransactions()]],
      [0.2 * rare, [`consumer.close(${JSON.stringify(closing)})`, () => current().consumer.close(closing)]],
      [0.2 * rare, [`producer.close(${JSON.stringify(closing)})`, () => current().producer.close(closing)]],
    ]);
    return { process, text, run };
  }

  /** The transforms that still run have to do the work. A new one starts only when all have ended. */
  async settle(): Promise<void> {
    const { world, apps, model } = this;
    const [first] = apps;
    const supervisor = first.process.env.timers.every(500, () => {
      const clients = apps.flatMap((app) => app.clients);
      for (const { consumer } of clients) {
        const { state } = consumer.status();
        // A member that does not read keeps its partitions until maxPollIntervalMs.
        if (state === 'stopped') consumer.close({ timeoutMs: 1000 }).catch(this.failUnlessExpected);
        else if (state !== 'stopping' && consumer.paused().length > 0) consumer.resume();
      }
      if (apps.every(({ running }) => running === 0))
        this.transform(first, this.create(first), {}).catch(this.failUnlessExpected);
    });
    const inputs = () =>
      this.mode === 'assign'
        ? this.assigned
        : world.partitions().filter(({ topic }) => topic !== OUTPUT_TOPIC);
    await world.eventually('every record is transformed', () => model.missing(inputs()));
    supervisor.cancel();
    for (const { process, clients } of apps) {
      await untilSuccess(world, process, 'the clients close', () =>
        Promise.all(
          clients.map(({ consumer, producer }) =>
            consumer
              .close()
              .catch(this.failUnlessExpected)
              .then(() => producer.close()),
          ),
        ),
      );
    }
    await world.eventually(
      'every transform ends',
      () => apps.find(({ running }) => running > 0)?.process.name,
    );
  }

  counts(): { answers: number } {
    return { answers: this.model.transformed };
  }

  private readonly failUnlessExpected = (error: unknown): void => {
    if (!isClientError(error)) this.world.fail(error);
  };

  private drawApp(process: ClientProcess, transactionalId: string, random: SimRandom): App {
    const { mode } = this;
    const heartbeatIntervalMs = inRange(random, 200, 1000);
    const deserializing = process.drawCallback(random.fork(), 300);
    const deserializeAsync = async (bytes: Uint8Array): Promise<string> => {
      // A record that cannot be deserialized is the subject of the consumer's programs.
      await (async () => deserializing())().catch(() => undefined);
      return Buffer.from(bytes).toString();
    };
    return {
      process,
      producerOptions: {
        ...drawProducerOptions(this.world, process, random),
        transactionalId,
        transactionTimeoutMs: inRange(random, 3000, 60_000),
        // `sendOffsetsToTransaction` takes several round trips.
        maxBlockMs: inRange(random, 1000, 60_000),
      },
      consumerOptions: {
        ...process.drawOptions(random),
        ...(mode === 'KIP-848' && { groupProtocol: 'consumer' }),
        ...((mode === 'range' || mode === 'cooperative-sticky') && {
          partitionAssignors: [mode],
          heartbeatIntervalMs,
          sessionTimeoutMs: heartbeatIntervalMs * inRange(random, 6, 20),
        }),
        groupId: 'group',
        allowAutoCreateTopics: random.chance(0.3),
        enableAutoCommit: random.chance(0.7),
        autoCommitIntervalMs: inRange(random, 50, 5000),
        maxPollIntervalMs: inRange(random, 2000, 30_000),
        // Small limits multiply the number of transactions, so most runs have the defaults.
        ...(random.chance(0.1) && { maxPollRecords: inRange(random, 1, 500) }),
        ...(random.chance(0.2) && { maxPartitionFetchBytes: inRange(random, 1, 2 ** 20) }),
        keyDeserializer: stringSerde,
        valueDeserializer: random.chance(0.2) ? { deserializeAsync } : stringSerde,
      },
      callbacks: [0, 1].map(() => process.drawCallback(random.fork(), 1000)),
      clients: [],
      running: 0,
    };
  }

  private drawTransformOptions(random: SimRandom): TransformOptions {
    const attempts = random.chance(0.5) ? 1000 : inRange(random, 1, 5);
    return {
      ...(random.chance(0.2) && { size: inRange(random, 1, 100) }),
      retry: { attempts, backoff: inRange(random, 1, 300), maxBackoff: 1000 },
      finishWithin: inRange(random, 1, 1000),
      // biome-ignore lint/suspicious/noThenProperty: it is no function
      ...(random.chance(0.3) && { then: deadLetters(OUTPUT_TOPIC) }),
    };
  }

  private create(app: App): Clients {
    const { env } = app.process;
    const clients = {
      consumer: new Consumer(env, app.consumerOptions),
      producer: new Producer(env, app.producerOptions),
    };
    app.clients.push(clients);
    this.subscribe(clients.consumer);
    return clients;
  }

  private subscribe(consumer: Clients['consumer']): void {
    if (this.mode === 'assign') consumer.assign(this.assigned);
    else consumer.subscribe(this.random.chance(0.5) ? TOPICS : new RegExp(`^(${TOPICS.join('|')})$`));
  }

  private async transform(app: App, clients: Clients, options: TransformOptions): Promise<void> {
    const { incarnation } = app.process;
    const { consumer, producer } = clients;
    if (!producer.metrics().isClosed) clients.hasTransformed = true;
    app.running++;
    try {
      await producer.transform(consumer, this.handler(app, producer), options);
    } finally {
      if (app.process.incarnation === incarnation) app.running--;
    }
  }

  /** Computes its results in concurrent branches, each of which returns its result or sends it by the producer. */
  private handler(app: App, producer: Clients['producer']): TransformHandler<string, string, string, string> {
    const { world, model, random } = this;
    return async ({ topic, partition, offset, key, value }) => {
      const input = world.logs.find(topic, partition, offset, value ?? '');
      if (input === undefined || input.state === 'aborted') {
        world.violate('only committed records are delivered', `${value} at ${topic}-${partition}@${offset}`);
        return undefined;
      }
      if (FILTERED_KEYS.has(key)) return undefined;
      const call = model.call(input, inRange(random, 1, 2));
      const branches = call.results.map(async (result, index) => {
        const record = { topic: OUTPUT_TOPIC, partition: index, value: result };
        await app.callbacks[index]?.();
        if (!random.chance(this.sendChance)) return [record];
        await producer.send(record);
        return [];
      });
      const results = (await Promise.all(branches)).flat();
      call.hasReturned = true;
      return results;
    };
  }
}
