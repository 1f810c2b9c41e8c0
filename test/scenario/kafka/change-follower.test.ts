import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { Simulation } from '../../../src/env/sim/simulation.ts';
import { ChangeFollower } from '../../../src/kafka/zk/change-follower.ts';
import { ZkConnection } from '../../../src/kafka/zk/zk-connection.ts';
import { FakeZooKeeper } from '../../support/kafka/fake-zookeeper.ts';

const keys = (count: number) => Array.from({ length: count }, (_, at) => `key-${at}`);

/** A follower that has just looked up a notification, and so has no child watch. */
async function followLongQueue(sim: Simulation) {
  const { env } = sim.host('broker');
  const keeper = new FakeZooKeeper(env.timers);
  const zk = await ZkConnection.open(env, keeper.open);
  const writer = await keeper.open({ disconnected() {}, reconnected() {}, expired() {} });
  const notify = (key: string) => writer.create('/queue/change_', Buffer.from(key), 'persistentSequential');
  await writer.create('/queue', null, 'persistent');
  await Promise.all(keys(120).map(notify));
  const refreshed: string[] = [];
  const follower = new ChangeFollower<string>(env, zk, {
    what: 'keys',
    queues: ['/queue'],
    prefix: 'change_',
    about: (_queue, _path, data) => String(data),
    all: async () => ['all'],
    pathOf: (key) => key,
    refresh: async (key) => refreshed.push(key),
  });
  const refreshedWithin = async (ms: number) => {
    await sim.advance(ms);
    return refreshed.splice(0);
  };
  await follower.start();
  await notify('first');
  assert.deepEqual(await refreshedWithin(10), ['all', 'first']);
  return { keeper, writer, follower, notify, refreshed, refreshedWithin };
}

function withLongQueue(test: (setup: Awaited<ReturnType<typeof followLongQueue>>) => Promise<void>) {
  const sim = new Simulation({ seed: 1 });
  return sim.run(async () => test(await followLongQueue(sim)), { withinMs: 20 * 60_000 });
}

describe('a follower of a long notification queue', () => {
  it('applies each change at once, and lists the queue only once after a series', (t) =>
    withLongQueue(async ({ keeper, notify, refreshedWithin }) => {
      const listings = t.mock.method(keeper, 'children');
      for (const key of keys(50)) {
        await notify(key);
        assert.deepEqual(await refreshedWithin(10), [key]);
      }
      assert.deepEqual(await refreshedWithin(30_000), []);
      assert.equal(listings.mock.callCount(), 1);
    }));

  it('has applied all changes when caughtUp() resolves', () =>
    withLongQueue(async ({ follower, notify, refreshed }) => {
      for (const count of [1, 15, 16, 17, 50, 1]) {
        await Promise.all(keys(count).map(notify));
        await follower.caughtUp();
        assert.deepEqual(refreshed.splice(0), keys(count));
      }
    }));

  for (const name of ['other', 'change_x', 'change_0000000999']) {
    it(`finds a change behind a child named ${name} within a second, and later ones at once`, () =>
      withLongQueue(async ({ writer, notify, refreshedWithin }) => {
        await writer.create(`/queue/${name}`, null, 'persistent');
        await refreshedWithin(2000);
        await notify('behind');
        assert.deepEqual(await refreshedWithin(1010), ['behind']);
        await notify('later');
        assert.deepEqual(await refreshedWithin(10), ['later']);
      }));
  }

  it('finds a change in a queue that was deleted and created again', () =>
    withLongQueue(async ({ writer, notify, refreshedWithin }) => {
      for (const name of await writer.getChildren('/queue')) await writer.delete(`/queue/${name}`, -1);
      await writer.delete('/queue', -1);
      await writer.create('/queue', null, 'persistent');
      await notify('again');
      assert.deepEqual(await refreshedWithin(1010), ['again']);
    }));

  it('reads everything in a new session, and keeps following', () =>
    withLongQueue(async ({ keeper, notify, refreshedWithin }) => {
      keeper.sessions[0]?.expire();
      await notify('missed');
      assert.ok((await refreshedWithin(100)).includes('all'));
      await notify('later');
      assert.deepEqual(await refreshedWithin(10), ['later']);
    }));

  it('purges the oldest notifications first, in whatever order ZooKeeper lists them', (t) =>
    withLongQueue(async ({ keeper, writer, refreshedWithin }) => {
      const children = keeper.children.bind(keeper);
      const names = children('/queue') ?? [];
      t.mock.method(keeper, 'children', (path: string) => children(path)?.reverse() ?? null);
      const deleted: string[] = [];
      for (const name of names) await writer.exists(`/queue/${name}`, () => void deleted.push(name));
      assert.deepEqual(await refreshedWithin(17 * 60_000), []);
      assert.deepEqual(deleted, names);
    }));

  it('purges old notifications, and keeps following', () =>
    withLongQueue(async ({ keeper, notify, refreshedWithin }) => {
      assert.deepEqual(await refreshedWithin(17 * 60_000), []);
      assert.deepEqual(keeper.children('/queue'), []);
      await notify('later');
      assert.deepEqual(await refreshedWithin(10), ['later']);
    }));
});
