import assert, { AssertionError } from 'node:assert/strict';
import { after, before, beforeEach, describe, it } from 'node:test';
import { replay } from '../../../src/events/replay.ts';
import { useCluster } from '../../../src/testkit/index.ts';

describe("a test cluster's events", () => {
  const options = { brokers: 2, topics: { orders: 1 }, logLevel: 'silent' } as const;
  const cluster = useCluster({ before, beforeEach, after }, options);
  const orders = cluster.topic('orders');
  const stops = () =>
    cluster
      .events()
      .flatMap(({ type, cause, server }) => (type === 'server-stopped' ? [[server.id, cause]] : []));

  it('include those of a killed broker in order, until the cluster is reset', async () => {
    const leader = orders.leaderOf(0) ?? 1;
    const earlier = cluster.events();
    await cluster.broker(leader).kill();
    const events = cluster.events();
    assert.deepEqual(events.slice(0, earlier.length), earlier);
    const types = events.slice(earlier.length).map(({ type }) => type);
    assert.equal(types[0], 'server-stopped');
    assert.ok(types.includes('session-expired'), types.join());
    assert.ok(types.includes('leader-changed'), types.join());
    assert.equal(replay(events).topics.get('orders')?.get(0)?.leader, orders.leaderOf(0));
    await cluster.broker(leader).start();
    await cluster.broker(leader).stop();
    assert.deepEqual(stops(), [
      [leader, 'killed'],
      [leader, 'shutdown'],
    ]);
    await cluster.reset();
    assert.deepEqual(stops(), []);
    assert.equal(cluster.events()[0]?.type, 'server-started');
  });

  it('include a forced session expiry, with its ephemeral nodes', async () => {
    const client = await cluster.zookeeperClient();
    await client.create('/worker', null, { mode: 'ephemeral' });
    await cluster.faults.expireSession(client);
    const event = cluster.events().findLast((each) => each.type === 'session-expired');
    assert.deepEqual([event?.cause, event?.ephemerals], ['forced', ['/worker']]);
  });

  it('include rebalances, and end the message of a failed assertion or wait', async () => {
    const consumer = cluster.consumer({ groupId: 'billing' });
    consumer.subscribe(['orders']);
    await orders.produce('a');
    for await (const _ of consumer) break;
    const fault = cluster.faults.on({ api: 'EndTxn' }).disconnect();
    for (const failing of [() => orders.shouldHave(2, { within: 0 }), () => fault.hit(1, { within: 0 })]) {
      const error: unknown = await failing().catch((thrown: unknown) => thrown);
      assert.ok(error instanceof AssertionError);
      const [, recent = ''] = error.message.split('\nRecent cluster events:\n');
      assert.equal(recent.split('\n').length, 10);
      assert.match(recent, /Group "billing" rebalanced to generation 1 with 1 member.*\(orders-0\)/);
    }
  });
});
