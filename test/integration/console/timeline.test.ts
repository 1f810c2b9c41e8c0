import assert from 'node:assert/strict';
import { it } from 'node:test';
import { type EventFilter, eventKey, type Timeline } from '../../../src/console/api/timeline.ts';
import { EventStore } from '../../../src/console/server/areas/timeline/event-store.ts';
import { startConsole } from '../../../src/console/server/console-server.ts';
import { createNodeEnv } from '../../../src/embedded/index.ts';
import type { ClusterEvent, EventBody } from '../../../src/events/event.ts';
import { startCluster } from '../../../src/testkit/index.ts';
import { ConsoleCaller } from '../../support/console.ts';
import { serve } from './served.ts';

const recorded = (bodies: readonly EventBody[]): ClusterEvent[] =>
  bodies.map((body, at) => ({
    server: { kind: 'broker', id: 1 },
    startId: 1,
    sequence: at + 1,
    timeMs: at,
    ...body,
  }));

const failover = (partition: number, leader: number | null = 1): EventBody => ({
  type: 'leader-changed',
  cause: 'broker-lost',
  controllerEpoch: 1,
  topic: 'orders',
  partition,
  broker: 2,
  leader,
  previousLeader: 2,
  leaderEpoch: 1,
  isr: [leader ?? 2],
  previousIsr: [2, 1],
  replicas: [2, 1],
});

const events = recorded([
  { type: 'state-loaded', cause: 'controller-elected', controllerEpoch: 1, brokers: [1, 2, 3] },
  { type: 'broker-lost', cause: 'session-ended', controllerEpoch: 1, broker: 2 },
  ...Array.from({ length: 1000 }, (_, partition) => failover(partition, partition === 500 ? null : 1)),
  { type: 'rebalance-started', cause: 'member-left', group: 'billing', memberId: null },
]);
const { caller } = await serve({}, { lab: { calls: {}, handlers: {}, events: () => events } });
const keyOf = (index: number) => eventKey(events[index] ?? assert.fail());
const counts = async (filter: EventFilter) =>
  (await caller.call('timeline', { filter })).page.rows.map(({ count }) => count);

it('a failover is one row, and a partition that went offline has its own', async () => {
  assert.deepEqual(await counts({}), [1, 999, 1, 1, 1]);
  const burst = await caller.call('timeline.burst', { of: keyOf(2), from: 950 });
  assert.deepEqual([burst.total, burst.rows.length, burst.rows.at(-1)], [999, 49, events.at(-2)]);
});

it('the timeline is filtered by time, kind, server, topic and group', async () => {
  assert.deepEqual(await counts({ sinceMs: 10, untilMs: 19 }), [10]);
  assert.deepEqual(await counts({ kind: 'brokers' }), [1, 1]);
  assert.deepEqual(await counts({ server: 'broker-2' }), [999, 1, 1]);
  assert.deepEqual(await counts({ topic: 'orders' }), [999, 1]);
  assert.deepEqual(await counts({ topic: 'order' }), []);
  assert.deepEqual(await counts({ group: 'billing' }), [1]);
});

it('the past makes no claim about min.insync.replicas, which events do not have', async () => {
  const { picture } = await caller.call('timeline.picture', { at: keyOf(2) });
  assert.deepEqual(picture.troubles, [['min-isr-unknown', 1]]);
});

it('a step leads to the last event of its row, and past the newest row to the present', async () => {
  const { at } = await caller.call('timeline.step', { step: 3 });
  assert.equal(at, keyOf(1001));
  assert.equal((await caller.call('timeline', { at })).step, 3);
  assert.deepEqual(await caller.call('timeline.step', { step: 5 }), { at: null });
  await assert.rejects(caller.call('timeline.picture', { at: 'broker-9-1-1' }), { code: 'NOT_FOUND' });
});

it('the event store evicts the oldest events, and keeps the state that they describe', () => {
  const store = new EventStore();
  const group = 'g'.repeat(30_000);
  const deletions = Array<EventBody>(600).fill({ type: 'group-deleted', cause: 'expired', group });
  store.add(recorded([failover(0), ...deletions]));
  assert.ok(store.evicted > 1 && JSON.stringify(store.events).length < 16_010_000);
  assert.equal(store.evicted + store.events.length, 601);
  assert.equal(store.earlier.topics.get('orders')?.get(0)?.leader, 1);
});

it('the timeline of a real failover has its cause, the unreadable broker and the earlier leader', async (t) => {
  await using cluster = await startCluster({ brokers: 2, logLevel: 'silent', assertionTimeout: '30 s' });
  await cluster.admin().createTopics([{ name: 'orders', assignments: [[2, 1]] }]);
  const served = await startConsole(createNodeEnv({ logLevel: 'error' }), {
    host: '127.0.0.1',
    port: 0,
    kafka: { bootstrapServers: cluster.bootstrapServers },
    zookeeper: { connectString: cluster.zookeeperConnect },
  });
  t.after(() => served.close());
  const real = new ConsoleCaller(served.url);
  const until = async (holds: (timeline: Timeline) => boolean) => {
    for (;;) {
      const timeline = await real.call('timeline', { filter: { topic: 'orders', kind: 'partitions' } });
      if (holds(timeline)) return timeline;
      t.signal.throwIfAborted();
    }
  };
  const before = await until(({ page, sources }) => page.total > 0 && sources.every(({ error }) => !error));
  assert.deepEqual(new Set(before.sources.map(({ kind }) => kind)), new Set(['zookeeper', 'broker']));

  await cluster.broker(2).kill();
  const after = await until(
    ({ page, sources }) =>
      page.rows[0]?.first.cause === 'broker-lost' && sources.some(({ status }) => status === 'unreachable'),
  );
  assert.deepEqual(
    after.sources.filter(({ status }) => status !== 'read').map(({ kind, id }) => [kind, id]),
    [['broker', 2]],
  );
  const stateAt = async ({ page }: Timeline) => {
    const { picture, hasGaps } = await real.call('timeline.picture', { at: page.rows[0]?.at ?? '' });
    const { leader, highWatermark, replicas } = picture.partitions.rows[0] ?? assert.fail();
    assert.deepEqual([hasGaps, highWatermark, replicas.map(({ end }) => end)], [true, null, [null, null]]);
    return [leader, picture.brokers.map(({ state }) => state)];
  };
  assert.deepEqual(await stateAt(before), [2, ['up', 'up']]);
  assert.deepEqual(await stateAt(after), [1, ['up', 'offline']]);
});
