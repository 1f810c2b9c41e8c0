import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { type EventCursors, type EventServers, readEvents } from '../../../src/clients/events/read-events.ts';
import { Admin } from '../../../src/clients/kafka/admin/admin.ts';
import { Cluster } from '../../../src/clients/kafka/cluster/cluster.ts';
import { Consumer } from '../../../src/clients/kafka/consumer/consumer.ts';
import { Simulation } from '../../../src/env/sim/simulation.ts';
import { describeEvent } from '../../../src/events/describe.ts';
import type { ClusterEvent } from '../../../src/events/event.ts';
import { replay } from '../../../src/events/replay.ts';
import { ApiKey } from '../../../src/wire/kafka/apis.ts';
import { unknownTags } from '../../../src/wire/kafka/schema/field.ts';
import { ClusterSimulation } from '../../support/kafka/cluster-simulation.ts';
import { stageOn } from '../console/stage.ts';

const bootstrapServers = 'broker-1:9092,broker-2:9092';

/** Reads as `streamkeeper events --follow` does. */
function follower(sim: Simulation, servers: EventServers) {
  let cursors: EventCursors = {};
  return async (afterMs = 1000): Promise<readonly ClusterEvent[]> => {
    await sim.advance(afterMs);
    const batch = await readEvents(sim.host('client').env, servers, cursors);
    cursors = batch.cursors;
    return batch.events;
  };
}

interface Observed {
  readonly cluster: ClusterSimulation;
  readonly admin: Admin;
  readonly next: ReturnType<typeof follower>;
  /** The API keys of all requests. */
  readonly requests: number[];
}

/** Runs two brokers that ignore the request for events, as Apache's do. */
function withoutEvents(test: (observed: Observed) => Promise<void>): Promise<void> {
  const settings = { 'offsets.topic.num.partitions': '1', 'offsets.topic.replication.factor': '2' };
  const cluster = new ClusterSimulation(1, settings);
  const requests: number[] = [];
  cluster.interceptors.push((request, { apiKey }, next) => {
    requests.push(apiKey);
    return next(
      apiKey === ApiKey.DescribeCluster ? { ...(request as object), [unknownTags]: undefined } : request,
    );
  });
  return cluster.run(2, async () => {
    const { env } = cluster.sim.host('client');
    await cluster.sim.advance(1000);
    await using admin = new Admin(env, { bootstrapServers });
    await admin.createTopics([{ name: 'orders', partitions: 2, replicationFactor: 2 }]);
    const kafka = new Cluster(env, { bootstrapServers, isImpatient: true });
    try {
      await test({ cluster, admin, requests, next: follower(cluster.sim, { kafka }) });
    } finally {
      kafka.close();
    }
  });
}

const typesOf = (events: readonly ClusterEvent[]) => [...new Set(events.map(({ type }) => type))].sort();

describe('events derived for brokers that keep none', () => {
  it('follow a controller failover, without causes', () =>
    withoutEvents(async ({ cluster, next }) => {
      const first = await next();
      assert.deepEqual(typesOf(first), ['controller-elected', 'state-loaded', 'topic-loaded']);
      assert.deepEqual(await next(), []);
      cluster.kill(1);
      const failover = await next(10_000);
      assert.deepEqual(typesOf(failover), [
        'broker-lost',
        'controller-elected',
        'isr-changed',
        'leader-changed',
      ]);
      await cluster.startBroker(1);
      const recovery = await next(10_000);
      assert.deepEqual(typesOf(recovery), ['broker-registered', 'isr-changed']);
      assert.ok([...failover, ...recovery].every(({ derived, cause }) => derived && cause === 'unknown'));
      const { controller, topics } = replay([...first, ...failover, ...recovery]);
      assert.equal(controller, 2);
      assert.deepEqual(
        [...(topics.get('orders')?.values() ?? [])].map(({ leader, isr }) => [leader, isr]),
        (await cluster.partitions('orders')).map(({ leader, isr }) => [leader, isr]),
      );
    }));

  it('follow a group from its first member to its deletion', () =>
    withoutEvents(async ({ cluster, admin, next }) => {
      await next();
      const consumer = new Consumer(cluster.sim.host('app').env, { bootstrapServers, groupId: 'billing' });
      consumer.subscribe(['orders']);
      const polled = consumer.poll({ timeoutMs: 10_000 });
      const lines: string[] = [];
      const follow = async (times: number) => {
        for (let i = 0; i < times; i++)
          lines.push(...(await next()).filter((event) => 'group' in event).map(describeEvent));
      };
      await follow(10);
      await polled;
      await consumer.close();
      await follow(2);
      await admin.deleteGroups(['billing']);
      await follow(2);
      assert.deepEqual(
        lines.map((line) => line.replace(' (derived from observation).', '')),
        [
          'Group "billing" is rebalancing',
          'Group "billing" rebalanced with 1 member, and 2 partitions moved (orders-0, orders-1)',
          'Group "billing" rebalanced with 0 members, and 2 partitions moved (orders-0, orders-1)',
          'Group "billing" was deleted',
        ],
      );
    }));

  it('cost a fixed number of requests, none without a reader, and start again after a long gap', () =>
    withoutEvents(async ({ cluster, admin, next, requests }) => {
      const listings = () => requests.splice(0).filter((apiKey) => apiKey === ApiKey.ListGroups).length;
      await Promise.all([next(), next(), next()]);
      assert.equal(listings(), 2);
      await admin.deleteTopics(['orders']);
      await cluster.sim.advance(70_000);
      assert.equal(listings(), 0);
      assert.deepEqual(typesOf(await next()), ['controller-elected', 'state-loaded']);
    }));

  it('report the groups that were deleted or emptied during a long gap', () =>
    withoutEvents(async ({ cluster, admin, next }) => {
      const consumers = ['deleted', 'emptied'].map(
        (groupId) => new Consumer(cluster.sim.host('app').env, { bootstrapServers, groupId }),
      );
      for (const consumer of consumers) consumer.subscribe(['orders']);
      await Promise.all(consumers.map((consumer) => consumer.poll({ timeoutMs: 10_000 })));
      const state = replay(await next());
      const sizes = () => Array.from(state.groups, ([id, { members }]) => `${id} ${members.length}`).sort();
      assert.deepEqual(sizes(), ['deleted 1', 'emptied 1']);
      await Promise.all(consumers.map((consumer) => consumer.close()));
      await admin.deleteGroups(['deleted']);
      replay(await next(70_000), state);
      assert.deepEqual(sizes(), ['emptied 0']);
    }));
});

it('events derived for a ZooKeeper server follow its mode', () => {
  const sim = new Simulation({ seed: 1 });
  return sim.run(async () => {
    let status = 'Zookeeper version: 3.9.5-293c895\nMode: follower\n';
    const listener = await sim.host('zk').env.net.listen({ host: '0.0.0.0', port: 2181 }, (connection) => {
      let hasResponded = false;
      connection.start({
        data() {
          if (hasResponded) return;
          hasResponded = true;
          connection.write([Buffer.from(status)]);
          connection.end();
        },
        close() {},
      });
    });
    const next = follower(sim, { zookeeper: { servers: [{ host: 'zk', port: 2181 }] } });
    const events = [...(await next()), ...(await next())];
    status = 'This ZooKeeper instance is not currently serving requests\n';
    events.push(...(await next()));
    await listener.close();
    events.push(...(await next(70_000)), ...(await next()));
    assert.deepEqual(events.map(describeEvent), [
      'ZooKeeper server zk:2181 is in follower mode (derived from observation).',
      'ZooKeeper server zk:2181 is looking for a leader (derived from observation).',
      'ZooKeeper server zk:2181 became unreachable (derived from observation).',
    ]);
  });
});

it("the console's timeline stops observing after 5 minutes without a reader, and reports the gap", () =>
  withoutEvents(async ({ cluster, requests }) => {
    const { call, close, env, admin, producer } = stageOn(cluster);
    const readsWithin = async (ms: number) => {
      requests.length = 0;
      await cluster.sim.advance(ms);
      return requests.filter((key) => key === ApiKey.DescribeCluster).length;
    };
    assert.deepEqual((await call('timeline', {})).unobserved, []);
    assert.ok((await readsWithin(310_000)) > 100);
    assert.equal(await readsWithin(20_000), 0);
    const toMs = env.clock.nowMs();
    const [gap, ...others] = (await call('timeline', {})).unobserved;
    assert.deepEqual([gap?.toMs, others], [toMs, []]);
    assert.ok(toMs - (gap?.fromMs ?? toMs) >= 20_000);
    assert.ok((await readsWithin(6000)) > 0);
    await Promise.all([close(), admin.close(), producer.close()]);
  }));
