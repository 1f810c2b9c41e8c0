import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { Consumer as OurConsumer } from '../../../../src/clients/kafka/consumer/consumer.ts';
import { cooperativeSticky } from '../../../../src/clients/kafkajs/cooperative-assigner.ts';
import { roundRobin } from '../../../../src/clients/kafkajs/round-robin-assigner.ts';
import type {
  Consumer,
  ConsumerConfig,
  ConsumerRunConfig,
} from '../../../../src/clients/kafkajs/types/consumer.ts';
import { ClientMetrics } from '../../../../src/clients/metrics/client-metrics.ts';
import { SimRandom } from '../../../../src/env/sim/sim-random.ts';
import { JoinGroupRequest } from '../../../../src/wire/kafka/messages/11-join-group.ts';
import { KafkaJSWorld } from '../../../support/kafka/kafkajs-world.ts';

const PARTITIONS = [0, 1, 2, 3, 4, 5];
const SEEDS = 2;

interface Member {
  readonly consumer: Consumer;
  partitions: readonly number[];
  protocol: string;
  readonly crashes: Error[];
}

/** A group that reads a topic to which something is written all the time. */
class Group extends KafkaJSWorld {
  readonly members = new Map<string, Member>();
  readonly handled: { name: string; partition: number; offset: number; atMs: number }[] = [];
  /** Partitions that two handlers had at a time. */
  readonly overlaps: number[] = [];
  private readonly atWork = new Set<number>();
  private sent = 0;
  private isFed = true;
  private feeding: Promise<void> | undefined;

  async start(): Promise<void> {
    await this.cluster.start(2);
    await this.cluster.createTopic(
      'orders',
      PARTITIONS.map((partition) => [1 + (partition % 2)]),
    );
    this.feeding = this.feed();
  }

  async join(name: string, config: Partial<ConsumerConfig> = {}, run?: ConsumerRunConfig): Promise<Member> {
    const consumer = this.kafka(name).consumer({
      groupId: 'readers',
      partitionAssigners: [cooperativeSticky],
      sessionTimeout: 10_000,
      heartbeatInterval: 1000,
      maxWaitTimeInMs: 500,
      ...config,
    });
    const member: Member = { consumer, partitions: [], protocol: '', crashes: [] };
    this.members.set(name, member);
    consumer.on('consumer.crash', ({ payload }) => member.crashes.push(payload.error));
    consumer.on('consumer.group_join', ({ payload }) => {
      member.partitions = payload.memberAssignment['orders'] ?? [];
      member.protocol = payload.groupProtocol;
    });
    await consumer.subscribe({ topics: ['orders'], fromBeginning: true });
    await consumer.run(
      run ?? {
        partitionsConsumedConcurrently: 2,
        eachMessage: ({ partition, message }) => this.handle(name, partition, message.offset),
      },
    );
    return member;
  }

  async handle(name: string, partition: number, offset: string, takesMs = 40): Promise<void> {
    if (this.atWork.has(partition)) this.overlaps.push(partition);
    this.atWork.add(partition);
    await this.sleep(name, takesMs);
    this.atWork.delete(partition);
    this.handled.push({ name, partition, offset: Number(offset), atMs: this.sim.nowMs });
  }

  async leave(name: string): Promise<void> {
    const member = this.members.get(name);
    this.members.delete(name);
    await member?.consumer.disconnect();
    assert.deepEqual(member?.crashes, []);
  }

  settled(): Promise<void> {
    return this.until('even shares', () => {
      const shares = [...this.members.values()].map(({ partitions }) => partitions);
      const least = Math.floor(PARTITIONS.length / shares.length);
      return (
        String(shares.flat().sort()) === String(PARTITIONS) && shares.every(({ length }) => length >= least)
      );
    });
  }

  /** How often messages were handled again. None is left out. */
  async end(): Promise<number> {
    this.isFed = false;
    await this.feeding;
    const distinct = () =>
      new Set(this.handled.map(({ partition, offset }) => `${partition} ${offset}`)).size;
    await this.until('all messages', () => distinct() === this.sent);
    for (const name of [...this.members.keys()]) await this.leave(name);
    this.cluster.end();
    return this.handled.length - this.sent;
  }

  private async feed(): Promise<void> {
    const producer = this.kafka('feeder').producer({ idempotent: true });
    await producer.connect();
    while (this.isFed) {
      await producer.send({
        topic: 'orders',
        messages: PARTITIONS.map((partition) => ({ partition, value: 'x' })),
      });
      this.sent += PARTITIONS.length;
      await this.sleep('feeder', 400);
    }
    await producer.disconnect();
  }
}

async function tell(seed: number, story: (group: Group) => Promise<void>): Promise<void> {
  const group = new Group(seed);
  await group.run(async () => {
    await group.start();
    await story(group);
  });
}

/** The longest time in which `one` handles nothing while `three` joins, which `two` is 8 s late for. */
async function longestPauseMs(group: Group, config: Partial<ConsumerConfig>): Promise<number> {
  const one = await group.join('one', config);
  await group.join('two', config);
  await group.settled();
  await group.sim.advance(1000);
  const thaw = group.sim.host('two').suspend();
  const fromMs = group.sim.nowMs;
  const joined = group.join('three', config);
  await group.sim.advance(8000);
  thaw();
  await joined;
  await group.settled();
  const times = group.handled
    .filter(({ name, partition, atMs }) => name === 'one' && partition === one.partitions[0] && atMs > fromMs)
    .map(({ atMs }) => atMs);
  const edges = [fromMs, ...times, group.sim.nowMs];
  return Math.max(...edges.slice(1).map((atMs, index) => atMs - (edges[index] ?? 0)));
}

describe('a cooperative consumer of the façade', { timeout: 600_000 }, () => {
  it('works on while the group waits for a member, where an eager one pauses', async () => {
    await tell(1, async (group) => {
      const pauseMs = await longestPauseMs(group, {});
      assert.ok(pauseMs < 1000, `${pauseMs} ms`);
      assert.equal(await group.end(), 0);
    });
    await tell(1, async (group) => {
      assert.ok((await longestPauseMs(group, { partitionAssigners: [roundRobin] })) > 6000);
      await group.end();
    });
  });

  it('hands partitions over without overlap or repetition, as members come and go', async () => {
    for (let seed = 1; seed <= SEEDS; seed++) {
      await tell(seed, async (group) => {
        const random = new SimRandom(seed);
        await group.join('stays');
        for (let step = 0; step < 6; step++) {
          const name = `member-${random.below(3)}`;
          await (group.members.has(name) ? group.leave(name) : group.join(name));
          await group.sim.advance(random.below(2000));
        }
        await group.settled();
        assert.deepEqual(
          { again: await group.end(), overlaps: group.overlaps },
          { again: 0, overlaps: [] },
          `seed ${seed}`,
        );
      });
    }
  });

  it('loses nothing where a batch is left because it is stale, and commits by hand across a join', async () => {
    await tell(2, async (group) => {
      await group.sim.advance(8000);
      let staleBatches = 0;
      const run: ConsumerRunConfig = {
        partitionsConsumedConcurrently: 6,
        async eachBatch({
          batch: { topic, partition, messages },
          isStale,
          heartbeat,
          resolveOffset,
          commitOffsetsIfNecessary,
        }) {
          for (const { offset } of messages) {
            if (isStale()) return void staleBatches++;
            await group.handle('one', partition, offset, 300);
            resolveOffset(offset);
            await commitOffsetsIfNecessary({
              topics: [{ topic, partitions: [{ partition, offset: String(Number(offset) + 1) }] }],
            });
            await heartbeat();
          }
        },
      };
      await group.join('one', {}, run);
      await group.join('two');
      await group.settled();
      assert.deepEqual([staleBatches, await group.end(), group.overlaps], [3, 0, []]);
    });
  });

  it('gives all up when it was away for longer than its session, and comes back', async () => {
    await tell(3, async (group) => {
      const one = await group.join('one');
      const two = await group.join('two');
      await group.settled();
      const thaw = group.sim.host('one').suspend();
      await group.until('the other has all', () => two.partitions.length === 6);
      thaw();
      await group.until('it is back', () => two.partitions.length === 3 && one.partitions.length === 3);
      await group.settled();
      assert.ok((await group.end()) <= 6, 'what it had at hand, at the most');
    });
  });

  it('is reached from eager members by two rolling restarts, and shares the group with a consumer of ours', async () => {
    await tell(4, async (group) => {
      for (const [partitionAssigners, protocol] of [
        [[roundRobin], 'RoundRobinAssigner'],
        [[cooperativeSticky, roundRobin], 'cooperative-sticky'],
        [[cooperativeSticky], 'cooperative-sticky'],
      ] as const) {
        for (const name of ['one', 'two']) {
          if (group.members.has(name)) await group.leave(name);
          await group.join(name, { partitionAssigners: [...partitionAssigners] });
          await group.settled();
        }
        assert.equal(group.members.get('two')?.protocol, protocol);
      }
      const ours = new OurConsumer(group.sim.host('ours').env, {
        bootstrapServers: 'broker-1:9092',
        groupId: 'readers',
        partitionAssignors: ['cooperative-sticky'],
      });
      ours.subscribe('orders');
      const reading = (async () => {
        for await (const { partition, offset } of ours)
          group.handled.push({ name: 'ours', partition, offset, atMs: 0 });
      })();
      await group.until('it reads', () => group.handled.some(({ name }) => name === 'ours'));
      assert.equal(ours.assignment().length, 2);
      await ours.close();
      await reading;
      await group.settled();
      assert.deepEqual([await group.end(), group.overlaps], [0, []]);
    });
  });

  it('takes on new partitions, and tells its counts', async () => {
    await tell(5, async (group) => {
      const one = await group.join('one', { metadataMaxAge: 1000 });
      const admin = group.kafka('admin').admin();
      await admin.createPartitions({ topicPartitions: [{ topic: 'orders', count: 7 }] });
      await admin.disconnect();
      await group.until('the new one', () => one.partitions.length === 7);
      const metrics = new ClientMetrics(group.sim.host('one').env);
      metrics.add(one.consumer);
      const text = await metrics.text();
      assert.match(text, /assigned_partitions\{client_id="one"\} 7\n/);
      assert.match(text, /rebalance_total\{client_id="one"\} 2\n/);
      assert.match(text, /records_lag\{client_id="one",topic="orders",partition="0"\} \d+\n/);
      assert.equal(await group.end(), 0);
      assert.deepEqual(
        [...metrics.metrics()].flatMap(({ samples }) => [...samples]),
        [],
      );
    });
  });
});

describe('an eager consumer of the façade', { timeout: 60_000 }, () => {
  it('follows a leader that moves without joining again', async () => {
    await tell(7, async (group) => {
      await group.join('one', { partitionAssigners: [roundRobin] });
      const joins = group.asked('one', JoinGroupRequest).length;
      const admin = group.kafka('admin').admin();
      const partitionAssignment = [{ partition: 0, replicas: [2] }];
      await admin.alterPartitionReassignments({ topics: [{ topic: 'orders', partitionAssignment }] });
      await admin.disconnect();
      await group.cluster.until(
        'the move',
        async () => (await group.cluster.partitions('orders'))[0]?.leader === 2,
      );
      await group.sim.advance(1000);
      assert.deepEqual([await group.end(), group.asked('one', JoinGroupRequest).length], [0, joins]);
    });
  });
});

describe('a static consumer of the façade', { timeout: 60_000 }, () => {
  it('has its partitions again after a restart that the others do not notice, and is fenced by its twin', async () => {
    await tell(6, async (group) => {
      await group.join('one', { groupInstanceId: 'one' });
      const two = await group.join('two', { groupInstanceId: 'two' });
      await group.settled();
      const joins = group.asked('one', JoinGroupRequest).length;
      await group.leave('two');
      await group.sim.advance(3000);
      const again = await group.join('two', { groupInstanceId: 'two' });
      assert.deepEqual(again.partitions, two.partitions);
      await group.join('twin', { groupInstanceId: 'two' });
      await group.until('the crash', () => again.crashes.length > 0);
      assert.match(String(again.crashes[0]?.message), /group\.instance\.id|fenced/i);
      group.members.delete('two');
      assert.equal(group.asked('one', JoinGroupRequest).length, joins);
      await group.end();
    });
  });
});
