import { getOrPut } from '../../../../../src/base/collections.ts';
import type { TopicPartition } from '../../../../../src/clients/kafka/cluster/cluster-metadata.ts';
import { cooperativeSticky } from '../../../../../src/clients/kafkajs/common/cooperative-assigner.ts';
import { roundRobin } from '../../../../../src/clients/kafkajs/common/round-robin-assigner.ts';
import type { PartitionAssigner } from '../../../../../src/clients/kafkajs/types/consumer.ts';
import type { SimRandom } from '../../../../../src/env/sim/sim-random.ts';
import type { Call } from '../../call.ts';
import type { ClientProcess } from '../../client-process.ts';
import { inRange, pick, subset, weighted } from '../../draw.ts';
import type { ClientProgram, ProgramRun } from '../../program.ts';
import { MAX_PARTITIONS, STABLE_TOPIC, TOPICS, type World } from '../../world.ts';
import { GROUP, GroupModel, keyOf } from './group-model.ts';
import { isKafkaJSError, Member } from './member.ts';

export const kafkajsConsumerProgram: ClientProgram = {
  name: 'kafkajs-consumer',
  apis: [
    'Fetch',
    'ListOffsets',
    'Metadata',
    'FindCoordinator',
    'JoinGroup',
    'SyncGroup',
    'Heartbeat',
    'LeaveGroup',
    'OffsetCommit',
    'OffsetFetch',
  ],
  needsRecords: true,
  brokerSettings: () => ({ 'group.min.session.timeout.ms': '1', 'group.initial.rebalance.delay.ms': '0' }),
  build: (world, random) => new GroupRun(world, random),
};

/** How many batches of one partition may be delivered while another partition with the same leader waits. */
const MAX_OVERTAKES = 3;

/** An application's own assigner, which asks the cluster before it assigns. */
const custom: PartitionAssigner = (config) => {
  const inner = roundRobin(config);
  return {
    ...inner,
    assign: async (group) => {
      await config.cluster.refreshMetadata();
      return inner.assign(group);
    },
  };
};

const ASSIGNERS = {
  eager: [roundRobin],
  custom: [custom],
  cooperative: [cooperativeSticky],
  upgrading: [cooperativeSticky, roundRobin],
};

interface Slot {
  readonly process: ClientProcess;
  readonly create: () => Member;
  member: Member;
}

/** Consumers of the kafkajs facade in one group, each in its own process. */
class GroupRun implements ProgramRun {
  readonly description: string;
  readonly isExpected = isKafkaJSError;
  private readonly world: World;
  private readonly random: SimRandom;
  private readonly model: GroupModel;
  private readonly slots: Slot[];
  private readonly members: Member[] = [];

  constructor(world: World, random: SimRandom) {
    this.world = world;
    this.random = random.fork();
    const isolation = random.chance(0.7) ? 'read_committed' : 'read_uncommitted';
    const fromBeginning = new Map(TOPICS.map((topic) => [topic, random.chance(0.7)]));
    this.model = new GroupModel(world, isolation, fromBeginning);
    const kinds = pick<(keyof typeof ASSIGNERS)[]>(random, [
      ['eager', 'custom'],
      ['cooperative'],
      ['cooperative', 'upgrading'],
    ]);
    const texts = [`fromBeginning ${JSON.stringify(Object.fromEntries(fromBeginning))}`];
    this.slots = Array.from({ length: 1 + random.below(3) }, (_, index) => {
      const process = world.process(`app${index + 1}`);
      const kind = pick(random, kinds);
      const { requestTimeout, connectionTimeout, ...options } = drawOptions(random, process.name);
      texts.push(
        `${process.name} ${kind} ${JSON.stringify({ requestTimeout, connectionTimeout, ...options })}`,
      );
      const kafka = {
        brokers: [...world.bootstrapServers],
        requestTimeout,
        connectionTimeout,
        retry: options.retry,
      };
      const restarts = random.chance(0.7);
      const config = {
        ...options,
        groupId: GROUP,
        readUncommitted: isolation === 'read_uncommitted',
        partitionAssigners: ASSIGNERS[kind],
        retry: { ...options.retry, restartOnFailure: async () => restarts },
      };
      const create = (): Member => {
        const member = new Member(world, this.model, process, kafka, config);
        this.members.push(member);
        return member;
      };
      return { process, create, member: create() };
    });
    this.description = `${isolation}, ${texts.join('; ')}`;
  }

  drawCall(random: SimRandom): Call {
    const { world, model } = this;
    const slot = pick(random, this.slots);
    const topic = random.chance(0.6) ? STABLE_TOPIC : pick(random, TOPICS);
    const place = { topic, partition: random.below(random.chance(0.7) ? 2 : MAX_PARTITIONS) };
    const which = [random.chance(0.5) ? { topic } : { topic, partitions: [place.partition] }];
    const topics = subset(random, TOPICS);
    const asPattern = random.chance(0.15);
    const drawn = slot.member.drawRun(random.fork());
    const subscribe = (member: Member): Promise<unknown> =>
      Promise.all(
        topics.map((name) =>
          member.subscribe(
            [asPattern ? new RegExp(`^${name}$`) : name],
            model.fromBeginning.get(name) === true,
          ),
        ),
      );
    const seek = (member: Member): string => {
      const offset = random.chance(0.2)
        ? pick(random, [-1, -2])
        : random.below((world.log(place)?.end ?? 0) + 2);
      member.seek(place, offset);
      return `offset ${offset}`;
    };
    const commit = async ({ consumer }: Member): Promise<string> => {
      const offset = model.firstUnprocessed(place)?.offset ?? model.logOf(place)?.end ?? 0;
      await consumer.commitOffsets([{ ...place, offset: String(offset) }]);
      return `offset ${offset}`;
    };
    const kill = (): void => {
      slot.process.restart();
      slot.member = slot.create();
    };
    const subscribing = `subscribe(${asPattern ? 'patterns for ' : ''}${topics})`;
    const [text, run] = weighted<readonly [string, (member: Member) => unknown]>(random, [
      [
        5,
        [
          `${subscribing} without await, ${drawn.text}`,
          (one) => Promise.all([subscribe(one), drawn.run(one)]),
        ],
      ],
      [1, [subscribing, subscribe]],
      [1, [drawn.text, drawn.run]],
      [0.5, ['connect()', ({ consumer }) => consumer.connect()]],
      [2, [`pause(${JSON.stringify(which)})`, ({ consumer }) => consumer.pause(which)]],
      [3, [`resume(${JSON.stringify(which)})`, ({ consumer }) => consumer.resume(which)]],
      [3, [`seek(${keyOf(place)})`, seek]],
      [1.5, [`commitOffsets(${keyOf(place)})`, commit]],
      [0.3, ['describeGroup()', ({ consumer }) => consumer.describeGroup()]],
      [0.7, ['stop()', ({ consumer }) => consumer.stop()]],
      [0.7, ['disconnect()', ({ consumer }) => consumer.disconnect()]],
      [0.2, ['is killed and restarted', kill]],
    ]);
    return { process: slot.process, text, run: () => run(slot.member) };
  }

  async settle(): Promise<void> {
    const { world } = this;
    let isSupervised = true;
    const supervisors = this.slots.map(async (slot) => {
      for (; isSupervised; await slot.process.sleep(500)) this.keepRunning(slot.member);
    });
    await world.eventually('every record is processed and committed', () => this.missing());
    await this.checkFairness();
    isSupervised = false;
    await Promise.all(supervisors);
    await Promise.all(this.slots.map(({ member }) => member.consumer.disconnect()));
  }

  counts(): { answers: number } {
    return { answers: this.members.reduce((sum, { delivered }) => sum + delivered, 0) };
  }

  /** A consumer that is running is only resumed, so that a stalled one is noticed. */
  private keepRunning(member: Member): void {
    if (member.isRunning) {
      member.consumer.resume(TOPICS.map((topic) => ({ topic })));
      return;
    }
    const subscribed = member.subscribe([STABLE_TOPIC], this.model.fromBeginning.get(STABLE_TOPIC) === true);
    Promise.all([subscribed, member.drawRun(this.random.fork()).run(member)]).catch((error: unknown) => {
      if (!isKafkaJSError(error)) this.world.fail(error);
    });
  }

  private missing(): string | undefined {
    const { model, slots } = this;
    const stopped = slots.find(({ member }) => member.assigned.length === 0 && !member.isRunning);
    if (stopped !== undefined) return `${stopped.process.name} is not running`;
    for (const place of this.world.partitions()) {
      if (!slots.some(({ member }) => member.topics.has(place.topic))) continue;
      const key = keyOf(place);
      const owner = slots.find(({ member }) => member.assigned.some((one) => keyOf(one) === key));
      if (owner === undefined) return `${key} has no owner`;
      const next = model.firstUnprocessed(place);
      if (next !== undefined) return `${owner.process.name} has not processed ${key} at ${next.offset}`;
      if (owner.member.autoCommit && !model.isCommitted(place))
        return `${owner.process.name} has not committed the end of ${key}`;
    }
    return undefined;
  }

  /** Every member reads its partitions again from the beginning, as one backlog. A rebalance ends that. */
  private async checkFairness(): Promise<void> {
    const { world } = this;
    const replays = this.slots.map(({ member, process }) => {
      const { epoch, assigned } = member;
      /** The partitions with a backlog, and how many batches each other partition has had since their last. */
      const waiting = new Map<string, { place: TopicPartition; overtakes: Map<string, number> }>();
      for (const place of assigned) {
        if ((world.log(place)?.end ?? 0) === 0 || !member.isRunning) continue;
        member.seek(place, 0);
        waiting.set(keyOf(place), { place, overtakes: new Map() });
      }
      member.consumer.on('consumer.start_batch_process', ({ payload }) => {
        if (member.epoch !== epoch) return;
        const key = keyOf(payload);
        waiting.get(key)?.overtakes.clear();
        if (Number(payload.lastOffset) + 1 >= (world.log(payload)?.end ?? 0)) waiting.delete(key);
        for (const [other, { place, overtakes }] of waiting) {
          if (other === key || member.active.has(other) || world.leaderOf(place) !== world.leaderOf(payload))
            continue;
          // `missing` does not wait for a recreated topic, so the member may still be waiting for its metadata.
          if (this.model.logOf(place) === undefined) continue;
          const count = getOrPut(overtakes, key, () => 0) + 1;
          overtakes.set(key, count);
          // A response has at most one batch above the size limit (KIP-74), so each third partition that has had
          // its turn may have cost one more fetch.
          if (count > MAX_OVERTAKES + overtakes.size - 1)
            world.violate(
              'no partition starves',
              `${process.name} got ${count} batches of ${key} and none of ${other}`,
            );
        }
      });
      return () => (member.epoch === epoch ? [...waiting.keys()] : []);
    });
    await world.eventually('the backlog is read again', () => replays.flatMap((waiting) => waiting())[0]);
  }
}

/** Timeouts are long enough for a cluster without faults, or no progress could be demanded. */
function drawOptions(random: SimRandom, name: string) {
  // With 0 a broker responds at once, and an idle consumer would cost too many events.
  const minBytes = random.chance(0.85) ? 1 : inRange(random, 2, 100_000);
  const maxWaitTimeInMs = inRange(random, 100, minBytes > 1 ? 300 : 2000);
  const heartbeatInterval = inRange(random, 100, 3000);
  return {
    requestTimeout: maxWaitTimeInMs + inRange(random, 500, 30_000),
    connectionTimeout: inRange(random, 200, 10_000),
    heartbeatInterval,
    sessionTimeout: heartbeatInterval * inRange(random, 3, 10) + 500,
    rebalanceTimeout: 6000 + inRange(random, 0, 20_000),
    metadataMaxAge: inRange(random, 300, 10_000),
    minBytes,
    maxWaitTimeInMs,
    maxBytes: inRange(random, 1, random.chance(0.5) ? 1000 : 10_485_760),
    maxBytesPerPartition: inRange(random, 1, 1_048_576),
    allowAutoTopicCreation: random.chance(0.5),
    ...(random.chance(0.2) && { staticInstanceId: name }),
    retry: {
      retries: inRange(random, 0, 8),
      initialRetryTime: inRange(random, 0, 1000),
      maxRetryTime: inRange(random, 100, 5000),
    },
  };
}
