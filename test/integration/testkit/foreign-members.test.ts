import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createConsumer, createShareConsumer } from '../../../src/clients/kafka/index.ts';
import { startCluster, type TestCluster } from '../../../src/testkit/index.ts';

const OPTIONS = {
  topics: { orders: 2 },
  config: { 'streamkeeper.share.auto.offset.reset': 'earliest' },
  assertionTimeout: '30 s',
};

/** It has its own clock, and connects through a socket. */
function foreign({ bootstrapServers }: TestCluster, kind: 'classic' | 'consumer' | 'share') {
  const options = { bootstrapServers, groupId: 'g', clientId: 'app', fetchMaxWaitMs: 20 };
  const consumer =
    kind === 'share'
      ? createShareConsumer(options)
      : createConsumer({ ...options, groupProtocol: kind, autoOffsetReset: 'earliest' });
  consumer.subscribe('orders');
  return consumer;
}

for (const [kind, api] of [
  ['classic', 'Heartbeat'],
  ['consumer', 'ConsumerGroupHeartbeat'],
  ['share', 'ShareGroupHeartbeat'],
] as const) {
  test(`a foreign member of a ${kind} group outlasts a week, unless a fault silences it`, async () => {
    await using cluster = await startCluster(OPTIONS);
    const [orders, group] = [cluster.topic('orders'), cluster.group('g')];
    const consumer = foreign(cluster, kind);
    const nextValue = async () => String((await consumer.poll({ timeoutMs: 30_000 }))[0]?.value);
    try {
      await orders.produce('before');
      assert.equal(await nextValue(), 'before');
      await consumer.commit();
      await group.shouldBeStable({ members: 1 });
      const before = await group.describe();
      cluster.traffic.record({ api });
      for (const by of ['50 s', '7 days']) await cluster.advance(by);
      assert.deepEqual(await group.describe(), before);
      assert.deepEqual(
        cluster.traffic.requests().flatMap(({ errors }) => errors),
        [],
      );
      await orders.produce('after');
      assert.equal(await nextValue(), 'after');

      const lost = cluster.faults.on({ api, clientId: 'app' }).dropResponse().once();
      await cluster.advance('2 min');
      assert.deepEqual([lost.hits, await group.describe()], [1, before]);
      cluster.faults.on({ api, clientId: 'app' }).blackHole();
      await cluster.advance('2 min');
      assert.deepEqual((await group.describe()).members, []);
    } finally {
      cluster.faults.liftAll();
      await consumer.close({ timeoutMs: 0 });
    }
  });
}

test('a foreign member gets the partitions of one that dies during an advance', async () => {
  await using cluster = await startCluster(OPTIONS);
  const [orders, group] = [cluster.topic('orders'), cluster.group('g')];
  const dying = cluster.consumer({ groupId: 'g', groupProtocol: 'consumer' });
  dying.subscribe('orders');
  const survivor = foreign(cluster, 'consumer');
  try {
    const unheard = dying.poll();
    const polled = survivor.poll();
    await group.shouldBeStable({ members: 2 });
    const { members } = await group.describe();
    const partition = members.find(({ clientId }) => clientId !== 'app')?.assignment[0]?.partition ?? -1;
    await cluster.kill(dying);
    await unheard;
    await cluster.advance('2 min');
    await orders.produce({ partition, value: 'taken over' });
    assert.equal(String((await polled)[0]?.value), 'taken over');
  } finally {
    await survivor.close({ timeoutMs: 0 });
  }
});
