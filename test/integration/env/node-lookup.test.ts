import assert from 'node:assert/strict';
import dns from 'node:dns';
import { it } from 'node:test';
import { ZooKeeperClient } from '../../../src/clients/zookeeper/index.ts';
import { createNodeEnv } from '../../../src/env/node/create-node-env.ts';
import { lookupOptions } from '../../../src/env/node/node-lookup.ts';
import { NodeNet } from '../../../src/env/node/node-net.ts';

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
