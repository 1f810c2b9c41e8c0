import assert from 'node:assert/strict';
import dns from 'node:dns';
import { Socket } from 'node:net';
import { it } from 'node:test';
import { ZooKeeperClient } from '../../../src/clients/zookeeper/index.ts';
import type { ConnectOptions } from '../../../src/env/net.ts';
import { createNodeEnv } from '../../../src/env/node/create-node-env.ts';
import { lookupOptions } from '../../../src/env/node/node-lookup.ts';
import { NodeNet } from '../../../src/env/node/node-net.ts';
import { createPostgresSocket } from '../../../src/env/node/postgres-driver.ts';
import { unfakedTime } from '../../../src/env/node/unfaked-time.ts';
import { VirtualTime } from '../../support/virtual-time.ts';
import { withPlatform } from '../../support/with-platform.ts';

type Done = (error: Error | null, addresses?: dns.LookupAddress[]) => void;

it('a lookup that outlasts a connect timeout is named, and serves the next connection', async (t) => {
  const net = new NodeNet();
  const listener = await net.listen({ host: '127.0.0.1', port: 0 }, (connection) => connection.destroy());
  t.after(() => listener.close());
  const pending: Done[] = [];
  t.mock.method(dns, 'lookup', (_name: string, _options: object, done: Done) => pending.push(done));
  const to = { host: 'slow.invalid', port: listener.port };
  await assert.rejects(net.connect({ ...to, timeoutMs: 1 }), { code: 'ETIMEDOUT', message: /DNS lookup/ });
  const connecting = net.connect(to);
  assert.equal(pending.length, 1);
  pending[0]?.(null, [{ address: '127.0.0.1', family: 4 }]);
  (await connecting).destroy();
});

it('the ZooKeeper client accepts any address of a name, and says if its lookup is too slow', async (t) => {
  t.mock.method(dns, 'lookup', () => undefined);
  const env = createNodeEnv({ logLevel: 'silent' });
  const { mock } = t.mock.method(env.net, 'connect');
  const options = { connectString: 'silent.invalid:2181', sessionTimeoutMs: 20, connectTimeoutMs: 300 };
  await assert.rejects(ZooKeeperClient.connect(env, options), ({ cause }: Error) =>
    /DNS lookup/.test(String(cause)),
  );
  assert.equal(mock.calls[0]?.arguments[0].isAnyAddress, true);
});

it('a connection starts at a random address only on request, and keeps the order of the families', async (t) => {
  const found = ['::1', '::2', '127.0.0.1'].map((address) => ({
    address,
    family: address.includes(':') ? 6 : 4,
  }));
  t.mock.method(dns, 'lookup', (_name: string, _options: object, done: Done) => done(null, found));
  const ordersOf = async (isAnyAddress: boolean) => {
    const { lookup } = lookupOptions({ host: 'three.invalid', port: 1, isAnyAddress });
    const order = () =>
      new Promise((resolve) =>
        lookup?.('', { all: true }, (_, all) =>
          resolve((all as typeof found).map(({ address }) => address).join()),
        ),
      );
    return new Set(await Promise.all(Array.from({ length: 64 }, order)));
  };
  assert.deepEqual(await ordersOf(false), new Set(['::1,::2,127.0.0.1']));
  assert.deepEqual(await ordersOf(true), new Set(['::1,::2,127.0.0.1', '::2,::1,127.0.0.1']));
});

/** The arguments with which a connection's lookup function calls back. */
function lookUp(options: Omit<ConnectOptions, 'port'>, all = false): Promise<unknown[]> {
  const { lookup } = lookupOptions({ port: 1, ...options });
  return new Promise((resolve) => lookup?.(options.host, { all }, (...results) => resolve(results)));
}

it('a connection uses the previous address of a host only after its lookupWaitMs', async (t) => {
  const time = new VirtualTime();
  t.mock.method(unfakedTime.timers, 'after', time.after.bind(time));
  const pending: Done[] = [];
  t.mock.method(dns, 'lookup', (_name: string, _options: object, done: Done) => pending.push(done));
  const addressIfFoundAfter = async (delayMs: number, address: string) => {
    const found = lookUp({ host: 'moved.invalid', lookupWaitMs: 2000 });
    time.advance(delayMs);
    pending.pop()?.(null, [{ address, family: 4 }]);
    return (await found)[1];
  };
  assert.equal(await addressIfFoundAfter(0, '127.0.0.1'), '127.0.0.1');
  assert.equal(await addressIfFoundAfter(1999, '127.0.0.2'), '127.0.0.2');
  assert.equal(await addressIfFoundAfter(2000, '127.0.0.3'), '127.0.0.2');
});

it('a replacement for dns.lookup may return a single address', async (t) => {
  t.mock.method(dns, 'lookup', (_name: string, _options: object, done: (...results: unknown[]) => void) =>
    done(null, '::1', 6),
  );
  assert.deepEqual(await lookUp({ host: 'single.invalid' }), [null, '::1', 6]);
  assert.deepEqual(await lookUp({ host: 'single.invalid' }, true), [null, [{ address: '::1', family: 6 }]]);
});

it('a connection fails with the error code of its lookup', async (t) => {
  const error = Object.assign(new Error(), { code: 'ENOTFOUND' });
  t.mock.method(dns, 'lookup', (_name: string, _options: object, done: Done) => done(error));
  await assert.rejects(new NodeNet().connect({ host: 'missing.invalid', port: 1 }), { code: 'ENOTFOUND' });
});

it('a lookup asks only for the configured address families, except on Windows', async (t) => {
  const hints: unknown[] = [];
  t.mock.method(dns, 'lookup', (_name: string, options: dns.LookupOptions, done: Done) => {
    hints.push(options.hints);
    done(null, []);
  });
  for (const platform of ['linux', 'win32'] as const)
    await withPlatform(platform, () => lookUp({ host: 'hints.invalid' }));
  assert.deepEqual(hints, [dns.ADDRCONFIG, 0]);
});

it('a lookup of localhost asks for both address families, whichever the machine has configured', async (t) => {
  const { mock } = t.mock.method(dns, 'lookup', (_name: string, _options: dns.LookupOptions, done: Done) =>
    done(null, []),
  );
  const { lookup } = lookupOptions({ host: 'localhost', port: 1 });
  await new Promise((resolve) => lookup?.('localhost', { all: true, hints: dns.ADDRCONFIG }, resolve));
  assert.deepEqual(mock.calls[0]?.arguments[1], { all: true, hints: 0, order: 'ipv4first' });
});

it("a connection to localhost keeps Node's defaults only if it has a local address", () => {
  assert.equal(lookupOptions({ host: 'LocalHost', port: 1 }).autoSelectFamily, true);
  assert.deepEqual(lookupOptions({ host: 'localhost', port: 1, localHost: '::1' }), {});
});

it('a failed connection blames DNS only for a timeout during the lookup', async (t) => {
  const { mock } = t.mock.method(Socket.prototype, 'connect', function (this: Socket) {
    return this;
  });
  for (const [host, hasLookupEnded, code, message] of [
    ['broker.invalid', false, 'ETIMEDOUT', /during the DNS lookup/],
    ['broker.invalid', true, 'ETIMEDOUT', /^ETIMEDOUT: cannot connect/],
    ['broker.invalid', false, 'EMFILE', /^EMFILE: cannot connect/],
    ['127.0.0.1', false, 'ETIMEDOUT', /^ETIMEDOUT: cannot connect/],
  ] as const) {
    const connecting = new NodeNet().connect({ host, port: 1 });
    const socket = mock.calls.at(-1)?.this as Socket;
    if (hasLookupEnded) socket.emit('lookup');
    socket.emit('error', Object.assign(new Error(), { code }));
    await assert.rejects(connecting, { code, message });
  }
});

it('each address of a host gets a second, or half of a shorter timeout', (t) => {
  const timeoutOf = (timeoutMs: number) =>
    lookupOptions({ host: 'far.invalid', port: 1, timeoutMs }).autoSelectFamilyAttemptTimeout;
  assert.deepEqual([30_000, 1200].map(timeoutOf), [1000, 600]);
  const { mock } = t.mock.method(Socket.prototype, 'connect', () => undefined);
  createPostgresSocket().connect(5432, 'far.invalid');
  assert.deepEqual(mock.calls[0]?.arguments, [
    { port: 5432, host: 'far.invalid', autoSelectFamilyAttemptTimeout: 1000 },
  ]);
});

it('a PostgreSQL socket connects to the path of a Unix socket', (t) => {
  const { mock } = t.mock.method(Socket.prototype, 'connect', () => undefined);
  createPostgresSocket().connect('/sockets/.s.PGSQL.5432');
  assert.deepEqual(mock.calls[0]?.arguments, ['/sockets/.s.PGSQL.5432']);
});
