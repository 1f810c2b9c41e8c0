import { pause } from '../../../../../src/base/pause.ts';
import { Admin } from '../../../../../src/clients/kafka/admin/admin.ts';
import { Producer } from '../../../../../src/clients/kafka/producer/producer.ts';
import type { Env } from '../../../../../src/env/env.ts';
import type { SimRandom } from '../../../../../src/env/sim/sim-random.ts';
import type { Call } from '../../call.ts';
import { type ClientProcess, isClientError } from '../../client-process.ts';
import { inRange, pick, subset, weighted } from '../../draw.ts';
import type { ClientProgram, ProgramRun } from '../../program.ts';
import { TOPICS, type World } from '../../world.ts';
import { DEAD_LETTER_TOPIC, placeOf, ShareModel } from './model.ts';
import { drawAcknowledgement, type RunDraw, ShareWorker, type WorkerOptions } from './worker.ts';

const GROUP = 'workers';

export const shareProgram: ClientProgram = {
  name: 'share',
  apis: ['ShareFetch', 'ShareAcknowledge', 'ShareGroupHeartbeat', 'Metadata', 'FindCoordinator'],
  needsRecords: true,
  brokerSettings: (random) => ({
    'group.share.min.record.lock.duration.ms': '1000',
    'group.share.record.lock.duration.ms': `${inRange(random, 1000, random.chance(0.9) ? 4000 : 30_000)}`,
    'group.share.delivery.count.limit': `${inRange(random, 2, 10)}`,
    'group.share.partition.max.record.locks': `${inRange(random, 100, 2000)}`,
  }),
  build: (world, random) => new ShareRun(world, random),
};

interface Member {
  readonly process: ClientProcess;
  readonly options: WorkerOptions;
  /** Replaced after it is closed. */
  worker: ShareWorker;
}

type Step = readonly [text: string, run: (worker: ShareWorker) => unknown];

function drawFetching(random: SimRandom): Partial<WorkerOptions> {
  const fetchMinBytes = random.chance(0.6) ? random.below(2) : inRange(random, 2, 2 ** 20);
  // If every fetch waits for its whole time and then takes one record, no progress can be demanded.
  const isWaiting = fetchMinBytes > 1;
  return {
    fetchMinBytes,
    // Short waits cost many events.
    fetchMaxWaitMs: random.chance(0.02) ? inRange(random, 0, 100) : inRange(random, 200, 6000),
    maxPollRecords: inRange(random, isWaiting ? 50 : 1, 500),
    fetchMaxBytes: inRange(random, isWaiting ? 10_000 : 1, 2 ** 26),
  };
}

function drawRun(random: SimRandom): RunDraw {
  return {
    concurrency: inRange(random, 1, 20),
    readAhead: random.chance(0.5) ? 0 : inRange(random, 1, 50),
    retry: { attempts: inRange(random, 1, 4), backoff: inRange(random, 0, 3000) },
    hasDeadLetters: random.chance(0.3),
    finishWithin: inRange(random, 0, 20_000),
    onError: pick(random, ['release', 'reject', 'either', 'default'] as const),
  };
}

/** One to three members of a share group. */
class ShareRun implements ProgramRun {
  readonly description: string;
  private readonly world: World;
  private readonly random: SimRandom;
  private readonly model: ShareModel;
  private readonly members: readonly Member[];
  /** Of the clients that set up the group and check it. */
  private readonly env: Env;
  private readonly admin: Admin;
  private isReading = true;

  constructor(world: World, random: SimRandom) {
    this.world = world;
    this.random = random;
    this.model = new ShareModel(world, {
      lockMs: Number(world.settings['group.share.record.lock.duration.ms']),
      deliveryLimit: Number(world.settings['group.share.delivery.count.limit']),
      isReadCommitted: random.chance(0.5),
      canRenew: random.chance(0.8),
    });
    const common = random.chance(0.5) ? drawFetching(random) : {};
    this.members = Array.from({ length: 1 + random.below(3) }, (_, index) => {
      const process = world.process(`worker-${index + 1}`);
      const options: WorkerOptions = {
        ...process.drawOptions(random),
        ...drawFetching(random),
        ...common,
        groupId: GROUP,
        acknowledgementMode: pick(random, ['implicit', 'explicit'] as const),
        acquireMode: pick(random, ['batch_optimized', 'record_limit'] as const),
        onUnparsable: pick(random, ['fail', 'skip', 'raw'] as const),
        maxPollIntervalMs: inRange(random, 200, 100_000),
        checkCrcs: random.chance(0.5),
      };
      return {
        process,
        options,
        worker: new ShareWorker(world, this.model, process, options, random.fork()),
      };
    });
    this.description = JSON.stringify([this.model.rules, ...this.members.map(({ options }) => options)]);
    this.env = world.sim.host('group-admin').env;
    this.admin = new Admin(this.env, { bootstrapServers: world.bootstrapServers, requestTimeoutMs: 2000 });
  }

  async start(): Promise<void> {
    const { isReadCommitted, canRenew } = this.model.rules;
    const changes = Object.entries({
      ...(!isReadCommitted && { 'share.isolation.level': 'read_uncommitted' }),
      'share.renew.acknowledge.enable': `${canRenew}`,
    }).map(([name, value]) => ({ name, value, operation: 'SET' as const }));
    await this.admin.incrementalAlterConfigs([{ type: 'GROUP', name: GROUP, changes }]);
    await this.admin.createTopics([{ name: DEAD_LETTER_TOPIC, partitions: 1 }]);
    // All brokers have to know the configuration.
    await pause(this.env.timers, 100);
    for (const { worker } of this.members) worker.consumer.subscribe(subset(this.random, TOPICS));
  }

  drawCall(random: SimRandom): Call {
    const member = pick(random, this.members);
    const topics = subset(random, TOPICS);
    const timeoutMs = inRange(random, 0, 5000);
    const type = drawAcknowledgement(random);
    const count = inRange(random, 1, 50);
    const options = drawRun(random);
    const acknowledgeAll = (worker: ShareWorker): void =>
      worker.acknowledgeAll(() => drawAcknowledgement(random));
    const poll = async (worker: ShareWorker): Promise<string> =>
      `[${(await worker.poll(timeoutMs)).map(placeOf)}]`;
    const acknowledgeAndPoll = (worker: ShareWorker): Promise<string> => {
      acknowledgeAll(worker);
      return poll(worker);
    };
    const replace = (worker: ShareWorker): Promise<void> => {
      const closed = worker.close(timeoutMs);
      this.replace(member, random).consumer.subscribe(topics);
      return closed;
    };
    const [text, run] = weighted<Step>(random, [
      [2, [`subscribe([${topics}])`, ({ consumer }) => consumer.subscribe(topics)]],
      [0.7, ['unsubscribe()', ({ consumer }) => consumer.unsubscribe()]],
      [2, [`poll({ timeoutMs: ${timeoutMs} })`, poll]],
      [5, [`acknowledge all, poll({ timeoutMs: ${timeoutMs} })`, acknowledgeAndPoll]],
      [1, [`acknowledge(one, '${type}')`, (worker) => worker.acknowledgeOne(type, random)]],
      [1, ['acknowledge all', acknowledgeAll]],
      [2, [`commit({ timeoutMs: ${timeoutMs} })`, (worker) => worker.commit(timeoutMs)]],
      [1.5, [`iterate over ${count} records`, (worker) => worker.iterate(count, random)]],
      [2.5, [`run(handler, ${JSON.stringify(options)})`, (worker) => worker.run(options, random)]],
      [1, ['stop()', (worker) => worker.stop()]],
      [1, ['abort the signals', (worker) => worker.abort()]],
      [0.2, [`close({ timeoutMs: ${timeoutMs} })`, (worker) => worker.close(timeoutMs)]],
      [0.7, [`close({ timeoutMs: ${timeoutMs} }), new consumer of [${topics}]`, replace]],
    ]);
    return { process: member.process, text, run: () => run(member.worker) };
  }

  async settle(): Promise<void> {
    const { world, model } = this;
    const reading = this.members.map((member) =>
      this.read(member).catch((error: unknown) => world.fail(error)),
    );
    await this.untilGroupIsAtEnd();
    const lost = model.unfinished();
    if (lost !== undefined)
      world.violate('no record is lost', `the group is past ${lost}, which was not processed`);
    await this.probe();
    this.isReading = false;
    let open = this.members.length;
    for (const { worker } of this.members)
      worker.close().then(
        () => open--,
        (error: unknown) => world.fail(error),
      );
    await world.eventually('close settles', () => (open > 0 ? `${open} are open` : undefined));
    await Promise.all([...reading, this.admin.close()]);
  }

  counts(): { answers: number } {
    return { answers: this.model.delivered };
  }

  private replace(member: Member, random: SimRandom): ShareWorker {
    member.worker = new ShareWorker(this.world, this.model, member.process, member.options, random.fork());
    return member.worker;
  }

  /** Keeps the member reading all topics. A loop or a run that the script has started goes on. */
  private async read(member: Member): Promise<void> {
    const random = this.random.fork();
    const read = pick<(worker: ShareWorker) => Promise<unknown>>(random, [
      (worker) => worker.poll(inRange(random, 100, 5000)),
      (worker) => worker.iterate(Number.POSITIVE_INFINITY, random),
      (worker) => worker.run(drawRun(random), random),
    ]);
    while (this.isReading) {
      const worker = member.worker.consumer.metrics().isClosed ? this.replace(member, random) : member.worker;
      if (worker.consumer.subscription.length < TOPICS.length) worker.consumer.subscribe(TOPICS);
      try {
        worker.acknowledgeAll(() => 'accept');
        await (worker.readers > 0 ? member.process.sleep(300) : read(worker));
      } catch (error) {
        if (!isClientError(error)) throw error;
        await member.process.sleep(100);
        // Renewed records have to be polled before a run can begin.
        if (worker.readers === 0)
          await worker.poll(0).catch((next: unknown) => isClientError(next) || this.world.fail(next));
      }
    }
  }

  private async untilGroupIsAtEnd(): Promise<void> {
    let behind: string | undefined = 'the offsets are not known';
    const watch = async (): Promise<void> => {
      while (behind !== undefined) {
        await pause(this.env.timers, 300);
        const starts = (await this.admin.listShareGroupOffsets([GROUP]).settled()).get(GROUP);
        if (!(starts instanceof Map)) continue;
        const record = this.model
          .records()
          .find(
            ({ log, offset }) => offset >= (starts.get(`${log.topic}-${log.partition}`)?.startOffset ?? 0),
          );
        behind = record && `the group is not past ${record.log.name}@${record.offset}`;
      }
    };
    watch().catch((error: unknown) => this.world.fail(error));
    await this.world.eventually('every partition makes progress', () => behind);
  }

  /** All members are reading now, so a new record has to reach a program instead of using up its deliveries. */
  private async probe(): Promise<void> {
    const { world, model, env } = this;
    await pause(env.timers, inRange(this.random, 0, 2000));
    await using producer = new Producer(env, { bootstrapServers: world.bootstrapServers });
    await producer.send({ topic: TOPICS[0], value: 'probe' });
    await this.untilGroupIsAtEnd();
    const count = model.firstDeliveryOf('probe');
    // After faults, a fetch on a connection that the broker still believes open may take a delivery.
    if (count === undefined || (count > 1 && !model.hasFaults))
      world.violate(
        'a member that is reading gets what it acquires',
        count === undefined
          ? 'the record is archived without having been returned'
          : `the record is first returned in delivery ${count}`,
      );
  }
}
