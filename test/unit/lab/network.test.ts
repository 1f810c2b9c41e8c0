import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Connection, Net } from '../../../src/env/net.ts';
import { withOwnPortsOnly } from '../../../src/lab/cluster/own-ports.ts';
import { Addresses } from '../../../src/lab/terminal/addresses.ts';

const HOSTS = ['localhost', 'cluster2', 'kafka.example', '192.0.2.1', '2001:db8::1'];

/** Records its calls, and opens no socket. */
function fakeNet() {
  const calls: string[] = [];
  const net: Net = {
    hostname: () => 'fake',
    resolve: (host) => assert.fail(`looked up ${host}`),
    listen: async ({ host = '*', port }) => ({ host, port: port || 4000, close: async () => undefined }),
    connect: async ({ host, port }) => {
      calls.push(`${host}:${port}`);
      return {} as Connection;
    },
  };
  return { net, calls };
}

test("a command's connection to any host goes to the lab's server on that port, or nowhere", async () => {
  const { net, calls } = fakeNet();
  const addresses = new Addresses([
    { role: 'zookeeper', id: 1, address: '127.0.0.1:4000', state: 'running' },
  ]);
  for (const host of HOSTS) {
    const codes = new Set<string>();
    const restricted = addresses.restrict(net, ({ code }) => codes.add(code));
    assert.deepEqual(await restricted.resolve(host), ['127.0.0.1']);
    for (const port of [2181, 4000]) await restricted.connect({ host, port });
    await assert.rejects(restricted.connect({ host, port: 5000 }), { code: 'ECONNREFUSED' });
    assert.deepEqual(calls.splice(0), ['127.0.0.1:4000', '127.0.0.1:4000']);
    assert.deepEqual([...codes], host === 'localhost' ? ['unknownAddress'] : ['anyHost', 'unknownAddress']);
  }
});

test("on ports 9092 and 2181, a host name that ends in a server's id means that server", async () => {
  const { net, calls } = fakeNet();
  const restricted = new Addresses([
    { role: 'zookeeper', id: 1, address: '127.0.0.1:4001', state: 'running' },
    { role: 'zookeeper', id: 2, address: '127.0.0.1:4002', state: 'running' },
    { role: 'broker', id: 1, address: '127.0.0.1:9092', state: 'running' },
    { role: 'broker', id: 2, address: '127.0.0.1:9093', state: 'running' },
  ]).restrict(net, () => undefined);
  for (const [host, port, reached] of [
    ['cluster2', 9092, 9093],
    ['hadoop102', 2181, 4002],
    ['zk-2.example', 2181, 4002],
    ['hadoop104', 9092, 9092],
    ['cluster1', 9093, 9093],
    ['192.0.2.2', 9092, 9092],
    ['fd02::2', 9092, 9092],
  ] as const) {
    await restricted.connect({ host, port });
    assert.equal(calls.pop(), `127.0.0.1:${reached}`, host);
  }
});

test('the lab on real ports listens on loopback, and connects only to its open listeners', async () => {
  const { net, calls } = fakeNet();
  const own = withOwnPortsOnly(net);
  const listener = await own.listen({ port: 0 }, () => undefined);
  assert.equal(listener.host, '127.0.0.1');
  for (const host of HOSTS) {
    assert.deepEqual(await own.resolve(host), ['127.0.0.1']);
    await own.connect({ host, port: 4000 });
    await assert.rejects(own.connect({ host, port: 9092 }), { code: 'ECONNREFUSED' });
  }
  await listener.close();
  await assert.rejects(own.connect({ host: 'localhost', port: 4000 }), { code: 'ECONNREFUSED' });
  assert.deepEqual(calls, Array(HOSTS.length).fill('127.0.0.1:4000'));
});
