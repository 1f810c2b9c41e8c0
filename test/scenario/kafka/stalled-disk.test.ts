import assert from 'node:assert/strict';
import { it } from 'node:test';
import { diagnose } from '../../../src/cli/doctor/diagnose.ts';
import { Admin } from '../../../src/clients/kafka/admin/admin.ts';
import { ErrorCode } from '../../../src/wire/kafka/errors.ts';
import { readAll } from '../../../src/wire/kafka/records/records.ts';
import { ClusterSimulation } from '../../support/kafka/cluster-simulation.ts';
import { keyedBatch } from '../../support/kafka/compaction.ts';
import { CreateTopics, ElectLeaders, Fetch, Produce } from '../../support/kafka/pairs.ts';

const LAG_MS = 3000;
const SETTINGS = {
  'replica.lag.time.max.ms': `${LAG_MS}`,
  'leader.imbalance.check.interval.seconds': '2',
  'offsets.topic.num.partitions': '1',
  'zookeeper.session.timeout.ms': '10000',
};

/** Broker 2 leads both partitions of `orders`. Broker 1 is the controller. */
async function stage(cluster: ClusterSimulation) {
  const { sim } = cluster;
  const replicas = [2, 1, 3];
  await cluster.createTopic('orders', [replicas, replicas]);
  const { env } = sim.host('client');
  const kafka = { bootstrapServers: 'broker-1:9092' };
  const admin = new Admin(env, kafka);
  const state = async (index = 0) => (await cluster.partitions('orders'))[index] ?? assert.fail('no state');
  const acknowledged: string[] = [];
  let count = 0;
  const produce = async (index = 0, acks = -1) => {
    const value = `${count++}`;
    const records = keyedBatch({ records: [['key', value]], timestamp: Math.floor(sim.epochMs) });
    const topicData = [{ name: 'orders', partitionData: [{ index, records }] }];
    const { leader } = await state(index);
    const { responses } = await cluster.ask(leader, Produce, 9, { acks, timeoutMs: 500, topicData });
    const errorCode = responses[0]?.partitionResponses[0]?.errorCode;
    if (errorCode === ErrorCode.NONE && index === 0) acknowledged.push(value);
    return errorCode;
  };
  await produce(0);
  await produce(1);
  return {
    cluster,
    admin,
    state,
    produce,
    stall: (id: number) => cluster.host(id).disk.stall(),
    doctor: async () =>
      (await diagnose(env, { kafka }))
        .map(({ message }) => message)
        .filter((text) => text.includes('no sync')),
    logged: (pattern: RegExp) => sim.logLines.filter(({ text }) => pattern.test(text)).length,
    async produceFor(ms: number) {
      for (const endMs = sim.nowMs + ms; sim.nowMs < endMs; await sim.advance(200)) await produce();
    },
    /** Waits for a full ISR, and checks that the leader has every acknowledged record. */
    async recovered() {
      await cluster.until('the ISR is full', async () => (await state()).isr.length === 3);
      await cluster.until('a write succeeds', async () => (await produce()) === ErrorCode.NONE);
      const partitions = [{ partition: 0, fetchOffset: 0, partitionMaxBytes: 1_000_000 }];
      const { responses } = await cluster.ask((await state()).leader, Fetch, 11, {
        maxWaitMs: 0,
        minBytes: 0,
        topics: [{ topic: 'orders', partitions }],
        forgottenTopicsData: [],
      });
      const records = readAll(responses[0]?.partitions[0]?.records ?? Buffer.alloc(0));
      const stored = Array.from(records, ({ value }) => String(value));
      assert.deepEqual(
        stored.filter((value) => acknowledged.includes(value)),
        acknowledged,
      );
    },
  };
}

function run(test: (parts: Awaited<ReturnType<typeof stage>>) => Promise<void>) {
  return new ClusterSimulation(1, SETTINGS).run(3, async (cluster) => test(await stage(cluster)));
}

it('a stalled leader hands over, is not elected again during the stall, and then returns', () =>
  run(async ({ cluster, stall, produce, produceFor, state, doctor, logged, recovered }) => {
    const resume = stall(2);
    await produceFor(LAG_MS - 1000);
    assert.deepEqual([(await state()).leader, logged(/no sync/)], [2, 0]);
    await produceFor(2000);
    const handedOver = await state();
    assert.deepEqual([handedOver.leader, handedOver.isr], [1, [1, 3]]);
    assert.equal(await produce(), ErrorCode.NONE);
    assert.match(
      (await doctor()).join('\n'),
      /^broker 2: log directory \/kafka has completed no sync for \d s. Its partitions: orders-0, orders-1$/,
    );
    await cluster.sim.advance(3 * LAG_MS);
    const topicPartitions = [{ topic: 'orders', partitions: [0] }];
    await cluster.askController(ElectLeaders, 2, { electionType: 0, topicPartitions, timeoutMs: 1000 });
    await produceFor(LAG_MS);
    assert.deepEqual(await state(), handedOver);
    assert.equal(logged(/Log directory \/kafka has completed no sync for 3000 ms/), 1);
    assert.equal(logged(/orders-0 leaves the ISR, because the disk of \/kafka is stalled/), 1);
    resume();
    await cluster.until('the preferred replica leads', async () => (await state()).leader === 2);
    await recovered();
    assert.deepEqual([await doctor(), logged(/no longer stalled/)], [[], 1]);
  }));

it('an idle partition of a stalled directory hands over at its first write, also with acks=1', () =>
  run(async ({ cluster, stall, produce, produceFor, state }) => {
    stall(2);
    await produceFor(2 * LAG_MS);
    assert.equal((await state(1)).leader, 2);
    const beganMs = cluster.sim.nowMs;
    assert.equal(await produce(1, 1), ErrorCode.NOT_LEADER_OR_FOLLOWER);
    await cluster.until('a write succeeds', async () => (await produce(1, 1)) === ErrorCode.NONE);
    assert.ok(cluster.sim.nowMs - beganMs < 1500);
  }));

it('a stalled group coordinator, which is also the controller, hands over', () =>
  run(async ({ cluster, admin, stall }) => {
    await cluster.createTopic('__consumer_offsets', [[1, 2, 3]]);
    const commit = (offset: number) =>
      admin.alterConsumerGroupOffsets('shop', [{ topic: 'orders', partition: 0, offset }]);
    await commit(1);
    stall(1);
    await commit(2);
    assert.equal((await cluster.partitions('__consumer_offsets'))[0]?.leader, 2);
  }));

it('a leader hands over although a topic was created during its stall', () =>
  run(async ({ cluster, stall, produce, produceFor, state, doctor, recovered }) => {
    const resume = stall(2);
    await produce();
    await cluster.createTopic('returns', [[2, 1, 3]]);
    await produceFor(2 * LAG_MS);
    assert.equal((await state()).leader, 1);
    assert.equal(await produce(), ErrorCode.NONE);
    assert.match((await doctor()).join(), /^broker 2: log directory/);
    await cluster.until('the other partition hands over', async () => (await produce(1)) === ErrorCode.NONE);
    resume();
    await recovered();
    await cluster.until('all replicas are online and in sync', async () => {
      const partitions = [...(await cluster.partitions('orders')), ...(await cluster.partitions('returns'))];
      return partitions.every(({ isr, offline }) => isr.length === 3 && offline.length === 0);
    });
  }));

it('a leader hands over although a topic was deleted during its stall', () =>
  run(async ({ cluster, admin, stall, produce, produceFor, state, recovered }) => {
    await cluster.createTopic('returns', [[2, 1, 3]]);
    const resume = stall(2);
    await produce();
    const deleted = admin.deleteTopics(['returns']);
    const isQueued = async () => {
      const topics = [
        { name: 'returns', numPartitions: 1, replicationFactor: 1, assignments: [], configs: [] },
      ];
      const request = { topics, timeoutMs: 1000, validateOnly: true };
      const response = await cluster.ask(await cluster.controllerId(1), CreateTopics, 5, request);
      return response.topics[0]?.errorCode === ErrorCode.TOPIC_ALREADY_EXISTS;
    };
    await produceFor(2 * LAG_MS);
    assert.equal((await state()).leader, 1);
    await deleted;
    assert.ok(await isQueued(), 'the deletion is not complete while a log has not been renamed durably');
    resume();
    await recovered();
    await cluster.until('the deletion is complete', async () => !(await isQueued()));
    await cluster.until('the log is removed', async () =>
      cluster
        .host(2)
        .env.disk.list('/kafka')
        .every((name) => name !== 'returns-0'),
    );
  }));

it('a stalled leader skips a stalled follower', () =>
  run(async ({ stall, produceFor, state, recovered }) => {
    const resumes = [stall(2), stall(1)];
    await produceFor(3 * LAG_MS);
    const { leader, leaderEpoch } = await state();
    assert.deepEqual([leader, leaderEpoch], [3, 1]);
    for (const resume of resumes) resume();
    await recovered();
  }));

it('if all brokers stall, the leader stays, and doctor names each directory', () =>
  run(async ({ stall, produceFor, state, doctor, recovered }) => {
    const resumes = [1, 2, 3].map(stall);
    await produceFor(5 * LAG_MS);
    assert.deepEqual([(await state(0)).leaderEpoch, (await state(1)).leaderEpoch], [0, 0]);
    assert.equal((await doctor()).filter((message) => message.includes('orders-0')).length, 3);
    for (const resume of resumes) resume();
    await recovered();
  }));

it('a leader whose disk is slow but completes syncs does not resign', () =>
  run(async ({ cluster, produceFor, state, doctor, logged, recovered }) => {
    const { faults } = cluster.host(2).disk;
    faults.extraSyncMs = () => 0.8 * LAG_MS;
    await produceFor(5 * LAG_MS);
    assert.deepEqual(await doctor(), []);
    faults.extraSyncMs = undefined;
    await recovered();
    assert.deepEqual([(await state()).leaderEpoch, logged(/no sync/)], [0, 0]);
  }));

it('an idle leader does not resign', () =>
  run(async ({ cluster, state, logged }) => {
    await cluster.sim.advance(5 * LAG_MS);
    assert.deepEqual([(await state()).leaderEpoch, logged(/no sync/)], [0, 0]);
  }));

it('a leader that was paused during a sync does not resign', () =>
  run(async ({ cluster, stall, produce, state, recovered }) => {
    const resume = stall(2);
    await produce();
    const proceed = cluster.host(2).suspend();
    await cluster.sim.advance(2 * LAG_MS);
    proceed();
    // Its timers fire before it sees the end of the sync.
    await cluster.sim.advance(10);
    resume();
    await cluster.sim.advance(2000);
    await recovered();
    assert.equal((await state()).leaderEpoch, 0);
  }));
