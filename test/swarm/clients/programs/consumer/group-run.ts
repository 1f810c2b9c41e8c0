import type { TopicPartition } from '../../../../../src/clients/kafka/cluster/cluster-metadata.ts';
import { isKafkaError } from '../../../../../src/clients/kafka/common/kafka-error.ts';
import type { SimRandom } from '../../../../../src/env/sim/sim-random.ts';
import { ApiKey } from '../../../../../src/wire/kafka/apis.ts';
import type { ListOffsetsResponse } from '../../../../../src/wire/kafka/messages/02-list-offsets.ts';
import type { Infer } from '../../../../../src/wire/kafka/schema/index.ts';
import type { Call } from '../../call.ts';
import type { Exchange } from '../../client-process.ts';
import { type ClientProcess, isClientError } from '../../client-process.ts';
import { inRange, pick, subset, weighted } from '../../draw.ts';
import type { ClientProgram, ProgramRun } from '../../program.ts';
import { STABLE_TOPIC, TOPICS, type World } from '../../world.ts';
import { GroupModel, nameOf } from './group-model.ts';
import type { Member, MemberContext } from './member.ts';
import { drawConsumerOptions, drawShape, type Options } from './options.ts';
import { Owners } from './owners.ts';

export type WeightedCall<M> = readonly [weight: number, readonly [text: string, run: (member: M) => unknown]];

/** How the members of a program read their records. */
export interface Reading<M extends Member> {
  create(context: MemberContext): M;
  drawCalls(random: SimRandom): readonly WeightedCall<M>[];
}

export function groupProgram<M extends Member>(name: string, reading: Reading<M>): ClientProgram {
  return {
    name,
    apis: [
      'Fetch',
      'ListOffsets',
      'Metadata',
      'OffsetForLeaderEpoch',
      'FindCoordinator',
      'OffsetCommit',
      'OffsetFetch',
      'JoinGroup',
      'SyncGroup',
      'Heartbeat',
      'LeaveGroup',
      'ConsumerGroupHeartbeat',
    ],
    needsRecords: true,
    brokerSettings: (random) => ({
      'group.min.session.timeout.ms': '1',
      'group.initial.rebalance.delay.ms': String(inRange(random, 0, 300)),
    }),
    build: (world, random) => new GroupRun(world, random, reading),
  };
}

/** A process, which replaces its consumer now and then. */
interface App<M> {
  readonly process: ClientProcess;
  readonly options: Options;
  readonly random: SimRandom;
  member: M;
}

/** Consumers of one group, or one consumer that assigns its partitions, with the calls that do not read. */
class GroupRun<M extends Member> implements ProgramRun {
  readonly description: string;
  private readonly world: World;
  private readonly reading: Reading<M>;
  private readonly model: GroupModel;
  private readonly owners: Owners;
  private readonly apps: App<M>[];
  /** Of living processes, closed ones included. */
  private members: M[] = [];
  /** Each run favours some calls: the weights are multiplied by these. */
  private readonly bias: readonly number[];
  private isSettled = false;

  constructor(world: World, random: SimRandom, reading: Reading<M>) {
    const shape = drawShape(random);
    this.world = world;
    this.reading = reading;
    this.model = new GroupModel(world, shape);
    this.owners = new Owners(world);
    this.bias = Array.from({ length: 32 }, () => pick(random, [0, 1, 1, 3]));
    this.apps = Array.from({ length: shape.members }, (_, index) => {
      const process = world.process(`app${index + 1}`);
      const app = { process, options: drawConsumerOptions(random, process, shape), random: random.fork() };
      return { member: this.create(app), ...app };
    });
    const options = this.apps.map(({ options }) =>
      JSON.stringify({ ...options, bootstrapServers: undefined }),
    );
    this.description = `${shape.mode}; ${options.join('; ')}`;
    world.requestListeners.push((exchange) => this.seeOffsets(exchange));
  }

  start(): void {
    for (const app of this.apps) this.begin(app);
    const [, second] = this.apps;
    if (second?.random.chance(0.6) === true)
      this.flap(second).catch((error: unknown) => this.world.fail(error));
  }

  drawCall(random: SimRandom): Call {
    const app = pick(random, this.apps);
    const others = [...this.drawPositionCalls(random), ...this.drawLifecycleCalls(random, app)];
    const [text, run] = weighted(random, [
      ...this.reading.drawCalls(random),
      ...others.map(([weight, call], index): WeightedCall<M> => [weight * (this.bias[index] ?? 1), call]),
    ]);
    return { process: app.process, text, run: () => run(app.member) };
  }

  async settle(): Promise<void> {
    const { world } = this;
    const loops = this.apps
      .flatMap((app) => [this.staySubscribed(app), this.readToTheEnd(app)])
      .map((loop) => loop.catch((error: unknown) => world.fail(error)));
    await world.eventually('every partition has one owner and is read to its end', () => this.missing());
    this.isSettled = true;
    const closed = this.apps.map(({ member }) =>
      member.close().catch((error: unknown) => this.ignore(error)),
    );
    await Promise.all([...loops, ...closed]);
  }

  counts(): { answers: number } {
    return { answers: this.model.delivered };
  }

  private get isManual(): boolean {
    return this.model.shape.mode.startsWith('assign');
  }

  private create({ process, options, random }: Omit<App<M>, 'member'>): M {
    const onAssigned = (member: Member, partitions: readonly TopicPartition[]): void => {
      const others = this.members.filter((other) => other !== member).map(({ consumer }) => consumer);
      this.owners.assigned(member.consumer, partitions, others);
    };
    const { world, model } = this;
    const member = this.reading.create({ world, model, process, options, random: random.fork(), onAssigned });
    this.members.push(member);
    return member;
  }

  private replace(app: App<M>): void {
    app.member = this.create(app);
    this.begin(app);
  }

  /** Half of the consumers have a read loop of their own, beside the calls of the script. */
  private begin({ member, process, random }: App<M>): void {
    const { world } = this;
    const loop = async (): Promise<void> => {
      while (!member.isClosed && !world.isCalm) {
        await member.readOn().catch((error: unknown) => this.ignore(error));
        await process.sleep(inRange(random, 10, 300));
      }
    };
    this.readAll(member);
    if (random.chance(0.5))
      process
        .sleep(inRange(random, 0, 2000))
        .then(loop)
        .catch((error: unknown) => world.fail(error));
  }

  /** A member that leaves and returns again and again, as an instance in a restart loop does. */
  private async flap(app: App<M>): Promise<void> {
    const { process, random } = app;
    const maxPauseMs = inRange(random, 300, 1500);
    for (let isIn = true; ; isIn = !isIn) {
      await process.sleep(random.below(maxPauseMs));
      const { member } = app;
      if (this.world.isCalm) return;
      if (member.isClosed) continue;
      this.world.note(`    ${process.name} ${isIn ? 'unsubscribes' : 'subscribes'}`);
      if (isIn) await member.unsubscribe().catch((error: unknown) => this.ignore(error));
      else this.readAll(member);
    }
  }

  private readAll(member: M): void {
    if (!this.isManual) member.subscribe(TOPICS, 'names');
    else member.assign([{ topic: STABLE_TOPIC, partition: 0 }, ...this.world.partitions()]);
  }

  private drawPositionCalls(random: SimRandom): WeightedCall<M>[] {
    const { world } = this;
    const isAll = random.chance(0.5);
    const which = isAll ? 'all' : 'some';
    /** Calls with partitions that are assigned at that time. */
    const on = (text: string, call: (member: M, partitions: TopicPartition[]) => unknown) => {
      const run = (member: M): unknown => {
        const all = member.consumer.assignment();
        const partitions = isAll ? all : subset(random, all);
        world.note(`    [${partitions.map(nameOf)}]`);
        return call(member, partitions);
      };
      return [`consumer.${text}`, run] as const;
    };
    const seek = (member: M, partitions: TopicPartition[]): string => {
      const offsets = partitions.map((one) => {
        const log = world.log(one);
        const anywhere = random.below((log?.end ?? 0) + 1);
        // A position above the last stable offset is rarely drawn.
        const hasOpenTransaction = log?.records.some((record) => record?.state === 'open') === true;
        return hasOpenTransaction && random.chance(0.7) ? log.end : anywhere;
      });
      for (const [index, one] of partitions.entries()) member.seek(one, offsets[index] ?? 0);
      return `offsets [${offsets}]`;
    };
    const resumeAfter = inRange(random, 0, 2000);
    const agoMs = inRange(random, 0, 5000);
    const seekToTime = (member: M, partitions: TopicPartition[]): Promise<void> =>
      member.seekToTime(member.context.process.env.clock.nowMs() - agoMs, partitions);
    const positions = ({ consumer }: M, partitions: TopicPartition[]): Promise<unknown> =>
      Promise.all(partitions.map((one) => consumer.position(one)));
    return [
      [1, on(`pause(${which})`, (member, some) => member.pause(some, undefined))],
      [
        2,
        on(`pause(${which}, { resumeAfter: ${resumeAfter} })`, (member, some) =>
          member.pause(some, resumeAfter),
        ),
      ],
      [2, on(`resume(${which})`, (member, some) => member.resume(some))],
      [0.6, on(`seek(${which}, ...)`, seek)],
      [0.4, on(`seekToBeginning(${which})`, (member, some) => member.seekToBeginning(some))],
      [0.2, on(`seekToEnd(${which})`, (member, some) => member.seekToEnd(some))],
      [0.2, on(`seekToTime(${agoMs} ms ago, ${which})`, seekToTime)],
      [0.3, on(`position(${which})`, positions)],
      [0.3, on(`committed(${which})`, ({ consumer }, some) => consumer.committed(some))],
      [0.1, on(`beginningOffsets(${which})`, ({ consumer }, some) => consumer.beginningOffsets(some))],
      [0.1, on(`endOffsets(${which})`, ({ consumer }, some) => consumer.endOffsets(some))],
      [1.5, ['consumer.commit()', (member) => member.commit()]],
    ];
  }

  private drawLifecycleCalls(random: SimRandom, app: App<M>): WeightedCall<M>[] {
    const topics = subset(random, TOPICS);
    const patterns =
      this.model.shape.mode === 'kip-848'
        ? (['RegExp', 'SubscriptionPattern'] as const)
        : (['RegExp'] as const);
    const by = random.chance(0.6) ? 'names' : pick(random, patterns);
    const partitions = topics.flatMap((topic) =>
      subset(random, [0, 1, 2]).map((partition) => ({ topic, partition })),
    );
    const closing = {
      commit: random.chance(0.8),
      timeoutMs: inRange(random, 0, 30_000),
      ...(random.chance(0.3) ? { leaveGroup: random.chance(0.5) } : {}),
    };
    const reopen = (member: M): Promise<void> => {
      const closed = member.close(closing);
      this.replace(app);
      return closed;
    };
    const absentMs = random.below(1500);
    const leaveAndReturn = async (member: M): Promise<void> => {
      await member.unsubscribe();
      await app.process.sleep(absentMs);
      this.readAll(member);
    };
    const crash = (): void => {
      app.process.restart();
      this.members = this.members.filter(({ context }) => context.process !== app.process);
      this.replace(app);
    };
    return [
      this.isManual
        ? [1.5, [`consumer.assign([${partitions.map(nameOf)}])`, (member) => member.assign(partitions)]]
        : [2, [`consumer.subscribe([${topics}] by ${by})`, (member) => member.subscribe(topics, by)]],
      [0.7, ['consumer.unsubscribe()', (member) => member.unsubscribe()]],
      [1.2, [`consumer.unsubscribe(), and read all topics after ${absentMs} ms`, leaveAndReturn]],
      [0.3, ['consumer.enforceRebalance()', ({ consumer }) => consumer.enforceRebalance()]],
      [0.15, [`consumer.close(${JSON.stringify(closing)})`, (member) => member.close(closing)]],
      [0.5, [`consumer.close(${JSON.stringify(closing)}), and a new consumer`, reopen]],
      [0.2, ['the process crashes, and starts a new consumer', crash]],
    ];
  }

  /**
   * Reads all topics once an `unsubscribe` has ended; otherwise the last subscription of the script stays in force.
   * This is a loop of its own because `unsubscribe` does not end a `run`.
   */
  private async staySubscribed(app: App<M>): Promise<void> {
    while (!this.isSettled) {
      const { member } = app;
      const isIdle = this.isManual
        ? member.owned.size === 0 || member.isUnassigned
        : member.topics === undefined;
      try {
        if (isIdle && !member.isUnsubscribing && !member.isClosed) this.readAll(member);
      } catch (error) {
        this.ignore(error);
      }
      await app.process.sleep(200);
    }
  }

  /** Reads as an application does that handles every error. */
  private async readToTheEnd(app: App<M>): Promise<void> {
    while (!this.isSettled) {
      if (app.member.isClosed) this.replace(app);
      const { member } = app;
      try {
        member.resume(member.consumer.paused());
        await member.readOn();
      } catch (error) {
        this.ignore(error);
        await this.recover(member, error).catch((another: unknown) => this.ignore(another));
        await app.process.sleep(200);
      }
    }
  }

  /** Applies the remedies that the errors name. */
  private async recover(member: M, error: unknown): Promise<void> {
    const { consumer } = member;
    if (!isKafkaError(error, 'INVALID_STATE'))
      this.world.note(`    ${member.context.process.name}: ${error}`);
    if (isKafkaError(error, 'FENCED_INSTANCE_ID') || isKafkaError(error, 'UNRELEASED_INSTANCE_ID'))
      await member.close();
    else if (isKafkaError(error, 'OFFSET_OUT_OF_RANGE') || isKafkaError(error, 'SERIALIZATION'))
      member.seekToBeginning(consumer.assignment().filter((one) => error.message.includes(nameOf(one))));
  }

  private ignore(error: unknown): void {
    if (!isClientError(error)) throw error;
  }

  private missing(): string | undefined {
    const members = this.apps.map(({ member }) => member);
    if (members.some(({ topics, owned }) => topics === undefined && owned.size === 0))
      return 'a consumer reads nothing';
    for (const partition of this.world.partitions()) {
      const name = nameOf(partition);
      const owners = members.filter(({ owned }) => owned.has(name)).length;
      if (owners === 0 && !members.some(({ topics }) => topics?.includes(partition.topic))) continue;
      if (owners !== 1) return `${name} has ${owners} owners`;
      const log = this.world.log(partition);
      const record = log && this.model.firstUnprocessed(log);
      if (record !== undefined) return `offset ${record.offset} of ${name} is not processed`;
    }
    return undefined;
  }

  /** Only the response shows where `seekToEnd`, `seekToTime` or a reset policy has led. */
  private seeOffsets({ process, apiKey, response }: Exchange): void {
    if (apiKey !== ApiKey.ListOffsets || typeof response !== 'object') return;
    for (const { context, sought } of this.members) {
      if (context.process !== process) continue;
      const skips =
        context.options.autoOffsetReset !== undefined && context.options.autoOffsetReset !== 'none';
      for (const { name: topic, partitions } of (response as Infer<typeof ListOffsetsResponse>).topics) {
        for (const { partitionIndex: partition, offset = -1 } of partitions)
          if (skips || sought.has(nameOf({ topic, partition })))
            this.model.skipTo({ topic, partition }, offset);
      }
    }
  }
}
