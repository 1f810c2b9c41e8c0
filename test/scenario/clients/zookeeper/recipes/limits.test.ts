import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import {
  Lock,
  Membership,
  PriorityQueue,
  Queue,
  TreeCache,
  withRetries,
} from '../../../../../src/clients/zookeeper/index.ts';
import { CachedNodes } from '../../../../../src/clients/zookeeper/recipes/cached-nodes.ts';
import { Cluster, type TestClient } from '../cluster.ts';

const WRITE_ONLY = [{ perms: 2, id: { scheme: 'world', id: 'anyone' } }];

function withClient(test: (connected: TestClient, cluster: Cluster) => Promise<void>): Promise<void> {
  const cluster = new Cluster(1);
  return cluster.sim.run(async () => {
    await cluster.startServer();
    await test(await cluster.connect('client'), cluster);
  });
}

const timesLogged = ({ sim }: Cluster, text: string): number =>
  sim.logLines.filter((line) => line.text.includes(text)).length;

describe('an operation that causes its own connection loss', () => {
  it('rejects with its size after three attempts if it exceeds 1 MB', () =>
    withClient(async ({ client, events }) => {
      const data = Buffer.alloc(1_100_000);
      const error = { code: 'BADARGUMENTS', message: /1100\d{3} bytes.*jute\.maxbuffer/ };
      await client.create('/lock');
      await assert.rejects(new Queue(client, '/queue').put(data), error);
      await assert.rejects(new Membership(client, '/group').join('a', data), error);
      await assert.rejects(new Lock(client, '/lock').acquire({ data }), error);
      await assert.rejects(
        withRetries(client, () => client.setData('/lock', data)),
        error,
      );
      assert.equal(events.filter((event) => event === 'disconnected').length, 4 * 3);
    }));

  it('is otherwise retried with a backoff and one warning', () =>
    withClient(async (writer, cluster) => {
      await writer.client.create('/a', Buffer.alloc(2000));
      const { client, events } = await cluster.connect('reader', { maxFrameBytes: 1000 });
      const reading = withRetries(client, () => client.getData('/a'));
      await cluster.sim.advance(10_000);
      assert.ok(events.length < 40, `${events.length} events`);
      assert.equal(timesLogged(cluster, 'operation keeps failing'), 1);
      await writer.client.setData('/a', 'small');
      assert.equal(String((await reading).data), 'small');
    }));
});

describe('a cache', () => {
  it('skips an unreadable child, and logs that it stops if its root is unreadable', () =>
    withClient(async ({ client }, cluster) => {
      const reconnect = async (): Promise<void> => {
        cluster.serverHost.kill();
        cluster.serverHost.restart();
        await cluster.startServer();
        await cluster.sim.advance(5000);
      };
      await client.create('/a');
      const cache = await TreeCache.open(client, '/a');
      await client.create('/a/secret', null, { acl: WRITE_ONLY });
      await reconnect();
      await client.create('/a/open');
      await cluster.sim.advance(100);
      assert.deepEqual(
        cache.all().map(({ path }) => path),
        ['/a', '/a/open'],
      );
      assert.equal(timesLogged(cluster, 'a cache skips znodes'), 1);
      await client.setACL('/a', WRITE_ONLY);
      await reconnect();
      assert.ok(cache.lost.aborted);
      assert.equal(timesLogged(cluster, 'a cache has stopped'), 1);
    }));

  it('removes a znode without listing the others', (t) =>
    withClient(async ({ client }, { sim }) => {
      await client.create('/a');
      const cache = await TreeCache.open(client, '/');
      const all = t.mock.method(CachedNodes.prototype, 'all');
      await client.delete('/a');
      await sim.advance(100);
      assert.deepEqual([cache.get('/a'), all.mock.callCount()], [undefined, 0]);
    }));
});

describe('a long queue', () => {
  it('with priorities is listed again only after a put', (t) =>
    withClient(async ({ client }) => {
      const [worker, other] = [new PriorityQueue(client, '/queue'), new PriorityQueue(client, '/queue')];
      for (let n = 300; n > 0; n--) await other.put(Buffer.from(String(n)), n);
      const takes = async (expected: number): Promise<void> => {
        const item = await worker.take();
        assert.equal(String(item.data), String(expected));
        await item.complete();
      };
      for (const n of [1, 2]) await takes(n);
      const { mock } = t.mock.method(client, 'getChildren');
      for (const n of [3, 4, 5]) await takes(n);
      await other.put(Buffer.from('0'), 0);
      for (const n of [0, 6, 7]) await takes(n);
      assert.equal(mock.calls.filter((call) => call.arguments[0] === '/queue/items').length, 1);
    }));

  it('is listed once by each worker, and keeps its order when an item is returned', (t) =>
    withClient(async ({ client }) => {
      const [one, other] = [new Queue(client, '/queue'), new Queue(client, '/queue')];
      for (let n = 0; n < 500; n++) await one.put(Buffer.from(String(n)));
      const { mock } = t.mock.method(client, 'getChildren');
      const first = await one.take();
      for (let n = 1; n < 20; n++) {
        const item = await (n % 2 === 0 ? one : other).take();
        assert.equal(String(item.data), String(n));
        await item.complete();
      }
      await first[Symbol.asyncDispose]();
      assert.equal(String((await other.take()).data), '0');
      assert.equal(mock.calls.filter((call) => call.arguments[0] === '/queue/items').length, 2);
    }));
});
