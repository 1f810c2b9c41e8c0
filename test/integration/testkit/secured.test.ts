import assert from 'node:assert/strict';
import { once } from 'node:events';
import { readFileSync, statSync } from 'node:fs';
import { connect } from 'node:net';
import { describe, it } from 'node:test';
import { createConsumer, createProducer } from '../../../src/clients/kafka/index.ts';
import { readPkcs12 } from '../../../src/security/tls/pkcs12.ts';
import { startCluster } from '../../../src/testkit/index.ts';
import { Workspace } from '../../../tools/workspace.ts';
import { ConsoleCaller } from '../../support/console.ts';

const BASE = { topics: { orders: 1 }, logLevel: 'silent', assertionTimeout: '20 s' } as const;
const RECORD = { topic: 'orders', value: 'a' };
const mayWrite = (name: string) =>
  ({ principal: `User:${name}`, operation: 'WRITE', resourceType: 'TOPIC', resourceName: 'orders' }) as const;

async function send(bootstrapServers: string, options: object) {
  const producer = createProducer({ bootstrapServers, ...options });
  try {
    await producer.send(RECORD);
  } finally {
    await producer.close({ timeoutMs: 0 });
  }
}

describe('a secured test cluster', { timeout: 120_000 }, () => {
  it("writes the chosen user's certificates to private files", async (t) => {
    const workspace = new Workspace('certificates');
    t.after(() => workspace.remove());
    await using cluster = await startCluster({ security: true });
    const { security } = cluster;
    const { password, ...files } = await security.writeCertificates(workspace.path, { user: 'admin' });
    const open = (path: string) => readPkcs12(readFileSync(path), password);
    assert.equal(String(open(files.trustStore).trusted).trim(), security.ca.trim());
    assert.equal(open(files.keyStore).keys[0]?.chain[0].subject, 'CN=admin');
    if (process.platform !== 'win32')
      for (const path of Object.values(files)) assert.equal(statSync(path).mode & 0o777, 0o600);
    await assert.rejects(security.writeCertificates(workspace.path, { user: 'shop' }), /no user shop/);
    await assert.rejects(security.writeCertificates(workspace.path, { password: 'é' }), /ASCII/);
  });

  for (const protocol of ['SASL_SSL', 'SASL_PLAINTEXT', 'SSL'] as const)
    it(`applies ACLs with ${protocol}, also after a broker kill, a cleaning and a reset`, async () => {
      await using cluster = await startCluster({
        ...BASE,
        brokers: 2,
        security: { protocol, users: ['shop', 'audit'], acls: [mayWrite('shop')] },
      });
      const sendAs = (name: string) => send(cluster.bootstrapServers, cluster.security.user(name).options);
      for (const change of [() => cluster.broker(1).kill(), () => cluster.clean(), () => cluster.reset()]) {
        await change();
        await sendAs('shop');
        await assert.rejects(sendAs('audit'), { code: /AUTHORIZATION_FAILED/ });
        await cluster.security.createAcls([mayWrite('audit')]);
        await sendAs('audit');
        await cluster.topic('orders').shouldHave(2);
      }
    });

  it('accepts each mechanism after a reset and in a fork, and rejects a wrong password', async () => {
    await using cluster = await startCluster({ ...BASE, security: true });
    await cluster.reset();
    await using fork = await cluster.fork();
    for (const { bootstrapServers, security } of [cluster, fork])
      for (const mechanism of security.mechanisms)
        await send(bootstrapServers, security.user('app', mechanism).options);
    const { ssl, sasl } = cluster.security.user().options;
    await assert.rejects(send(cluster.bootstrapServers, { ssl, sasl: { ...sasl, password: 'wrong' } }), {
      code: 'SASL_AUTHENTICATION_FAILED',
    });
  });

  it('lists each denial and failed login of a test once in its failures, without secrets', async () => {
    await using cluster = await startCluster({ ...BASE, security: { acls: [] } });
    const { ssl, sasl } = cluster.security.user().options;
    for (const attempts of [2, 1]) {
      cluster.history.beginTest();
      assert.deepEqual(cluster.history.recent(), ['Recent cluster events: none during this test']);
      for (let attempt = 0; attempt < attempts; attempt++) {
        await assert.rejects(cluster.admin(cluster.security.user().options).describeTopics(['orders']));
        await assert.rejects(send(cluster.bootstrapServers, { ssl, sasl: { ...sasl, password: 'secret' } }));
      }
      await assert.rejects(cluster.topic('orders').shouldHave(1, { within: 1 }), {
        message:
          /events:\n +\S+ +User:app was denied DESCRIBE on TOPIC orders\.\n +\S+ +A login failed: wrong password for user "app"\.$/,
      });
    }
  });

  it('waits for a stopped ZooKeeper to change topics and ACLs, and names it on a timeout', async () => {
    await using cluster = await startCluster({ ...BASE, security: { protocol: 'SASL_PLAINTEXT' } });
    await cluster.zookeeper().kill();
    await Promise.all([cluster.topic('early').create(), cluster.zookeeper().start()]);
    await cluster.zookeeper().kill();
    const changes = [
      cluster.topic('late').create(),
      cluster.topic('orders').delete(),
      cluster.security.createAcls([mayWrite('app')]),
    ];
    const cause = /ZooKeeper has no quorum/;
    await Promise.all([
      ...changes.map((change) => assert.rejects(change, { code: /TIMED_OUT/, message: cause, stack: cause })),
      cluster.advance('2 min'),
    ]);
  });

  it('asks for client certificates as configured', async () => {
    await using open = await startCluster({
      ...BASE,
      security: { protocol: 'SSL', clientCertificates: false },
    });
    await send(open.bootstrapServers, { ssl: { ca: open.security.ca } });
    for (const security of [{ protocol: 'SSL' }, { clientCertificates: true }] as const) {
      await using cluster = await startCluster({ ...BASE, security, containers: { host: '127.0.0.1' } });
      const { options } = cluster.security.user();
      for (const { bootstrapServers } of [cluster, cluster.containers]) {
        await send(bootstrapServers, options);
        await assert.rejects(
          send(bootstrapServers, { ...options, ssl: { ca: cluster.security.ca } }),
          /certificate/i,
        );
      }
    }
  });

  it("serves request faults, the cluster's clients, the registry and the console through TLS, but refuses advance", async () => {
    await using cluster = await startCluster({ ...BASE, security: true, console: true });
    const fault = cluster.faults.on({ api: 'Produce' }).disconnect({ when: 'after' }).once();
    await cluster.producer().send(RECORD);
    await fault.hit();
    await cluster.topic('orders').shouldHave(1);
    assert.ok((await cluster.kafkajs().admin().listTopics()).includes('orders'));
    const registered = await fetch(`${cluster.schemaRegistryUrl}/subjects/a/versions`, {
      method: 'POST',
      headers: { 'Content-Type': 'application/json' },
      body: JSON.stringify({ schema: '"string"' }),
    });
    assert.match(await registered.text(), /"id":1/);
    assert.equal(
      (await new ConsoleCaller(cluster.consoleUrl).call('topic', { name: 'orders' })).name,
      'orders',
    );
    await assert.rejects(cluster.advance('1 s'), /cannot advance with TLS.*SASL_PLAINTEXT/);
  });

  it('keeps a SASL consumer in its group while the clock advances', async () => {
    await using cluster = await startCluster({ ...BASE, security: { protocol: 'SASL_PLAINTEXT' } });
    const { bootstrapServers, security } = cluster;
    await using consumer = createConsumer({
      bootstrapServers,
      groupId: 'g',
      autoOffsetReset: 'earliest',
      ...security.user().options,
    });
    consumer.subscribe(['orders']);
    await cluster.topic('orders').produce('a');
    await consumer[Symbol.asyncIterator]().next();
    const before = await cluster.group('g').describe();
    await cluster.advance('10 min');
    assert.deepEqual(await cluster.group('g').describe(), before);
  });

  it("closes a socket to the brokers' plaintext listener", async () => {
    await using cluster = await startCluster({ ...BASE, security: true });
    const { port } = JSON.parse((await cluster.znode('/brokers/ids/1').read()) ?? '');
    const socket = connect(port, '127.0.0.1').resume();
    await once(socket, 'close');
    assert.equal(socket.bytesRead, 0);
  });
});
