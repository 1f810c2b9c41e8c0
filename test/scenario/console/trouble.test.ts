import assert from 'node:assert/strict';
import { it } from 'node:test';
import type { Env } from '../../../src/env/env.ts';
import type { Timer } from '../../../src/env/timers.ts';
import { ClusterSimulation } from '../../support/kafka/cluster-simulation.ts';
import { stageOn } from './stage.ts';

const BOTH = { bootstrapServers: 'broker-1:9092,broker-2:9092' };

/** Two brokers, and `orders` with a partition on each, which has three records. */
async function withConsole(
  settings: Readonly<Record<string, string>>,
  use: (stage: ReturnType<typeof stageOn>) => Promise<void>,
) {
  const cluster = new ClusterSimulation(1, {
    'offsets.topic.num.partitions': '2',
    'offsets.topic.replication.factor': '1',
    ...settings,
  });
  await cluster.run(2, async () => {
    const stage = stageOn(cluster);
    const { admin, producer } = stage;
    const configs = { 'message.timestamp.type': 'LogAppendTime' };
    await admin.createTopics([{ name: 'orders', assignments: [[1], [2]], configs }]);
    await producer.sendMany(
      [0, 0, 0, 1, 1, 1].map((partition) => ({ topic: 'orders', partition, value: 'old' })),
    );
    await use(stage);
    await Promise.all([stage.close(), admin.close(), producer.close()]);
  });
}

it('with a broker dead, lists report what they lack and no change is partly applied', () =>
  withConsole({}, async ({ cluster, admin, call }) => {
    const offsets = [0, 1].map((partition) => ({ topic: 'orders', partition, offset: 1 }));
    // Their coordinators differ.
    for (const id of ['a', 'b']) await admin.alterConsumerGroupOffsets(id, offsets);
    const healthy = await call('groups', {});
    assert.deepEqual([healthy.rows.map(({ lag }) => lag), healthy.failure], [[4, 4], null]);

    cluster.kill(2);
    const figures = async () =>
      (await call('topicPartitions', { name: 'orders' })).rows.map(({ end, sizeBytes }) => [
        end,
        !!sizeBytes,
      ]);
    const halfKnown = [
      [3, true],
      [null, false],
    ];
    assert.deepEqual(await figures(), halfKnown, 'while it is still registered');
    await cluster.sim.advance(10_000);
    assert.deepEqual(await figures(), halfKnown);
    const [row] = (await call('topics', { sort: 'partitions' })).rows;
    assert.deepEqual([row?.records, row?.troubles.at(0)], [null, ['offline', 1]]);

    const { rows, failure } = await call('groups', {});
    assert.deepEqual([rows.map(({ lag }) => lag), failure?.code], [[null], 'COORDINATOR_NOT_AVAILABLE']);
    const id = rows[0]?.id ?? '';
    const refused = { code: 'LEADER_NOT_AVAILABLE', message: /orders-1/ };
    await assert.rejects(call('previewReset', { id, target: { to: 'latest' } }), refused);
    await assert.rejects(call('emptyTopic', { name: 'orders' }), refused);
    await assert.rejects(call('cloneTopic', { source: 'orders', name: 'twin', withRecords: true }), refused);
    assert.equal((await call('topicPartitions', { name: 'orders' })).rows[0]?.begin, 0);
    assert.equal((await call('topics', {})).total, 1);
  }));

it('a page waits some seconds for a leader that is silent, and continues without it', () =>
  withConsole({ 'zookeeper.session.timeout.ms': '18000' }, async ({ cluster, call }) => {
    const { clock } = cluster.host(1).env;
    cluster.sim.network.isolate('broker-2');
    const beganMs = clock.monotonicMs();
    const pages = [];
    for await (const { records, leaderless } of call('records.page', { topic: 'orders' }))
      pages.push([records.length, leaderless]);
    assert.deepEqual(pages, [[3, [1]]]);
    assert.ok(clock.monotonicMs() - beganMs < 4000);
  }));

type Stage = ReturnType<typeof stageOn>;

async function tookMs(cluster: ClusterSimulation, work: () => Promise<unknown>): Promise<number> {
  const { clock } = cluster.host(1).env;
  const beganMs = clock.monotonicMs();
  await work();
  return clock.monotonicMs() - beganMs;
}

it('pages come from the brokers that respond, whichever address is tried first and whenever one freezes', () =>
  withConsole({ 'zookeeper.session.timeout.ms': '10000' }, async ({ cluster }) => {
    for (let round = 0; round < 16; round++) {
      const stage = stageOn(cluster, BOTH);
      const { call } = stage;
      const wasOpenBefore = round % 4 >= 2;
      if (wasOpenBefore) await call('topics', {});
      const frozen = 1 + (round % 2);
      const thaw = cluster.host(frozen).suspend();
      const within = async (mostMs: number, look: () => Promise<unknown>) => {
        const ms = await tookMs(cluster, look);
        assert.ok(ms < mostMs, `${look} took ${ms} ms in round ${round}`);
      };
      for (let look = 0; look < 2; look++) await within(700, () => call('overview', {}));
      await Promise.all([
        within(4000, async () => {
          const { rows } = await call('topicPartitions', { name: 'orders' });
          assert.deepEqual(
            rows.map(({ end }) => end),
            frozen === 1 ? [null, 3] : [3, null],
          );
        }),
        within(4000, async () => assert.equal((await call('groups', {})).failure?.code, 'TIMED_OUT')),
        within(4000, async () => {
          for await (const { records, leaderless } of call('records.page', { topic: 'orders' }))
            assert.deepEqual([records.length, leaderless], [3, [frozen - 1]]);
        }),
      ]);
      thaw();
      await stage.close();
      await cluster.sim.advance(10_000);
    }
  }));

const LOSSES: readonly [string, number, (stage: Stage) => unknown][] = [
  ['is killed', 600, ({ cluster }) => cluster.kill(2)],
  ['freezes', 3600, ({ cluster }) => cluster.host(2).suspend()],
  ['is cut off', 3600, ({ cluster }) => cluster.sim.network.isolate('broker-2')],
];

for (const [what, noticedWithinMs, lose] of LOSSES)
  it(`a live view names the partition whose leader ${what}, continues with the others, and follows the next leader at once`, () =>
    withConsole({ 'zookeeper.session.timeout.ms': '10000' }, async (stage) => {
      const { cluster, admin, producer, call } = stage;
      const topic = 'copied';
      await admin.createTopics([
        {
          name: topic,
          assignments: [
            [1, 2],
            [2, 1],
          ],
        },
      ]);
      await cluster.sim.advance(1000);
      const steps = call('records.tail', { topic })[Symbol.asyncIterator]();
      const places: string[] = [];
      const until = (holds: (leaderless: readonly number[]) => boolean | Promise<boolean>) =>
        tookMs(cluster, async () => {
          for (;;) {
            const step = await steps.next();
            assert.ok(!step.done);
            places.push(...step.value.records.map(({ partition, offset }) => `${partition}@${offset}`));
            if (await holds(step.value.leaderless)) return;
          }
        });
      await until(() => true);
      await producer.send({ topic, partition: 0, value: 'before' });
      lose(stage);
      assert.ok((await until((leaderless) => `${leaderless}` === '1')) < noticedWithinMs);
      for (let count = 2; count <= 6; count++) {
        await producer.send({ topic, partition: 0, value: 'meanwhile' });
        assert.ok((await until(() => places.length === count)) < 700);
      }
      await until(async (leaderless) => {
        const isElected = (await cluster.partitions(topic, 1))[1]?.leader === 1;
        assert.ok(isElected || `${leaderless}` === '1');
        return isElected;
      });
      assert.ok((await until((leaderless) => leaderless.length === 0)) < 1200);
      const late = stageOn(cluster);
      await late.call('records.produce', { topic, partition: 1, key: null, value: null });
      await late.close();
      await until(() => places.length === 7);
      assert.deepEqual(places, ['0@0', '0@1', '0@2', '0@3', '0@4', '0@5', '1@0']);
    }));

/** New connections receive at most this many bytes per millisecond. */
function narrow({ net, timers }: Env, bytesPerMs: number): void {
  const connect = net.connect.bind(net);
  net.connect = async (options) => {
    const connection = await connect(options);
    const start = connection.start.bind(connection);
    let arrival: Timer | undefined;
    connection.start = (handler) =>
      start({
        drain: () => handler.drain?.(),
        close(error) {
          arrival?.cancel();
          handler.close(error);
        },
        data(bytes) {
          connection.pause();
          arrival = timers.after(bytes.length / bytesPerMs, () => {
            handler.data(bytes);
            connection.resume();
          });
        },
      });
    return connection;
  };
}

it('a live view gets a large record over a slow link, while another leader is fast and busy', () =>
  withConsole({}, async ({ cluster, env, producer, call }) => {
    narrow(env, 30);
    const steps = call('records.tail', { topic: 'orders' })[Symbol.asyncIterator]();
    await steps.next();
    await producer.send({ topic: 'orders', partition: 1, value: Buffer.alloc(150_000) });
    cluster.sim.network.setLink('broker-2', 'console', { minDelayMs: 150, maxDelayMs: 150 });
    const places: string[] = [];
    for (let count = 0; count < 20; count++) {
      await producer.send({ topic: 'orders', partition: 0, value: 'meanwhile' });
      const step = await steps.next();
      assert.ok(!step.done);
      for (const { partition, offset } of step.value.records) if (partition === 1) places.push(`1@${offset}`);
    }
    assert.deepEqual(places, ['1@3']);
  }));

it('a live view outlasts a broker, and shows no old record of a partition that comes back', () =>
  withConsole({ 'zookeeper.session.timeout.ms': '10000' }, async ({ cluster, producer, call }) => {
    const follow = () => {
      const steps = call('records.tail', { topic: 'orders' })[Symbol.asyncIterator]();
      return async (leaderless: number, leastRecords = 0) => {
        const places: string[] = [];
        for (;;) {
          const step = await steps.next();
          assert.ok(!step.done);
          places.push(...step.value.records.map(({ partition, offset }) => `${partition}@${offset}`));
          if (step.value.leaderless.length === leaderless && places.length >= leastRecords) return places;
        }
      };
    };
    const early = follow();
    await early(0);
    cluster.kill(2);
    await producer.send({ topic: 'orders', partition: 0, value: 'new' });
    assert.deepEqual(await early(1, 1), ['0@3']);
    const late = follow();
    await late(1);
    await cluster.startBroker(2);
    assert.deepEqual([await early(0), await late(0)], [[], []]);
    await producer.send({ topic: 'orders', partition: 1, value: 'new' });
    assert.deepEqual([await early(0, 1), await late(0, 1)], [['1@3'], ['1@3']]);
  }));

it('a console that ends during a copy gives the clone its settings', () =>
  withConsole({}, async ({ cluster, admin, call, close }) => {
    const cloning = call('cloneTopic', { source: 'orders', name: 'twin', withRecords: true }).catch(String);
    while ((await call('topicCopy', { name: 'twin' })) === null) await cluster.sim.advance(0.1);
    await Promise.all([close(), cloning]);
    await cluster.sim.advance(1000);
    const [found] = (await admin.describeConfigs([{ type: 'TOPIC', name: 'twin' }])).values();
    assert.equal(
      found?.entries.find(({ name }) => name === 'message.timestamp.type')?.value,
      'LogAppendTime',
    );
  }));

it('a user who may only read a topic sees its records, and is shown what else is denied', () =>
  withConsole(
    {
      'authorizer.class.name': 'kafka.security.authorizer.AclAuthorizer',
      'allow.everyone.if.no.acl.found': 'true',
    },
    async ({ cluster, admin, call }) => {
      const anybody = {
        principal: 'User:*',
        host: '*',
        patternType: 'LITERAL',
        permissionType: 'ALLOW',
      } as const;
      await admin.createAcls([
        { ...anybody, resourceType: 'TOPIC', resourceName: '*', operation: 'READ' },
        { ...anybody, resourceType: 'CLUSTER', resourceName: 'kafka-cluster', operation: 'CLUSTER_ACTION' },
      ]);
      await cluster.sim.advance(1000);
      assert.equal((await call('overview', {})).partitions, 2);
      const { records, sizeBytes, cleanupPolicy } = await call('topic', { name: 'orders' });
      assert.deepEqual([records, sizeBytes, cleanupPolicy], [6, null, null]);
      assert.equal((await call('throughput', {})).failure?.code, 'CLUSTER_AUTHORIZATION_FAILED');
      assert.equal((await call('groups', {})).failure, null);
      assert.equal((await call('records.one', { topic: 'orders', partition: 1, offset: 2 })).size, 3);
      const refused = { code: /AUTHORIZATION_FAILED/ };
      await assert.rejects(call('acls', {}), refused);
      await assert.rejects(call('emptyTopic', { name: 'orders' }), refused);
      await assert.rejects(
        call('cloneTopic', { source: 'orders', name: 'twin', withRecords: true }),
        refused,
      );
      await assert.rejects(call('records.produce', { topic: 'orders', key: null, value: null }), refused);
    },
  ));

it('the pages of a frozen broker and of the groups that it coordinates say so within 11 s', () =>
  withConsole({ 'zookeeper.session.timeout.ms': '40000' }, async ({ cluster, admin }) => {
    await admin.alterConsumerGroupOffsets('g', [{ topic: 'orders', partition: 0, offset: 1 }]);
    const id = (await admin.describeConsumerGroups(['g'])).get('g')?.coordinator?.id ?? 0;
    const looks: readonly ((stage: Stage) => unknown)[] = [
      ({ call }) => call('configs', { type: 'BROKER', name: `${id}` }),
      ({ call }) => call('brokerLogDirectories', { id }),
      ({ call }) => call('brokerLoggers', { id }),
      ({ call }) => call('group', { id: 'g' }),
    ];
    for (const look of looks) {
      for (const wasOpenBefore of [false, true]) {
        const stage = stageOn(cluster, BOTH);
        if (wasOpenBefore) await look(stage);
        const thaw = cluster.host(id).suspend();
        const ms = await tookMs(cluster, () =>
          assert.rejects(async () => look(stage), { code: 'TIMED_OUT' }),
        );
        assert.ok(ms < 11_000, `${look} took ${ms} ms`);
        thaw();
        await stage.close();
        await cluster.sim.advance(10_000);
      }
    }
  }));

it('a redrive that is stopped, or whose console closes, sends each record once and leaves no transaction open', () =>
  withConsole(
    {
      'transaction.state.log.num.partitions': '1',
      'transaction.state.log.replication.factor': '1',
      'transaction.state.log.min.isr': '1',
    },
    async ({ cluster, admin, producer, call }) => {
      const [topic, count] = ['dead', 10_000];
      await admin.createTopics([{ name: topic, assignments: [[1]] }]);
      await producer.sendMany(Array.from({ length: count }, () => ({ topic, key: 'k', value: null })));
      const order = { topic, fallback: 'orders', until: [[0, count]] as [number, number][] };
      const read = async (uncommitted: boolean) => {
        const filter = { header: 'absent' };
        for await (const page of call('records.page', { topic: 'orders', uncommitted, filter }))
          if (page.isDone) return page;
        return assert.fail('the scan has not ended');
      };
      const written = async () => (await call('topic', { name: 'orders' })).records;
      // A number closes the console that many milliseconds after its first write.
      for (const end of [0, 1, 2, 'stop', 'finish']) {
        const other = stageOn(cluster);
        const before = await written();
        await other.call('records.redrive', order);
        const isRunning = async () =>
          (await other.call('records.redriveJob', { topic }))?.state === 'running';
        while ((await isRunning()) && (end === 'finish' || (await written()) === before))
          await cluster.sim.advance(1);
        if (typeof end === 'number') await cluster.sim.advance(end);
        assert.equal(await isRunning(), end !== 'finish');
        if (end === 'stop') await other.call('records.stopRedrive', { topic });
        await other.close();
        await cluster.sim.advance(1000);
        assert.equal((await read(false)).heldBack, 0, `${end}`);
      }
      assert.deepEqual([(await read(false)).scanned, (await read(true)).scanned], [6 + count, 6 + count]);
    },
  ));

it('the overview and the picture report immediately that a broker has not heard from a controller', () => {
  const cluster = new ClusterSimulation(1);
  return cluster.run(1, async () => {
    const resumeController = cluster.host(1).suspend();
    const started = cluster.startBroker(2);
    await cluster.sim.advance(500);
    const { env, call, close, admin, producer } = stageOn(cluster, { bootstrapServers: 'broker-2:9092' });
    const beganMs = env.clock.monotonicMs();
    const [overview, picture, throughput] = await Promise.all([
      call('overview', {}),
      call('picture', {}),
      call('throughput', {}),
    ]);
    assert.ok(env.clock.monotonicMs() - beganMs < 1000);
    assert.deepEqual([overview.controllerId, overview.brokers, picture.controllerId], [null, [], null]);
    assert.deepEqual([picture.failures, throughput.failure], [[], null]);
    resumeController();
    await started;
    await Promise.all([close(), admin.close(), producer.close()]);
  });
});
