import assert from 'node:assert/strict';
import { it } from 'node:test';
import { configChangePath, encodeConfigChange } from '../../../src/kafka/zk/znodes/config-change.ts';
import { scramLogin } from '../../../src/security/sasl/scram.ts';
import { SCRAM, saltPassword } from '../../../src/security/sasl/scram-credential.ts';
import * as pairs from '../../support/kafka/pairs.ts';
import { loginOf, SecuredCluster } from '../../support/kafka/secured-cluster.ts';
import { PASSWORDS, storedUser } from '../../support/security/listener-users.ts';

it('a broker closes the connections of a deleted credential, and no others', async () => {
  const cluster = new SecuredCluster('SASL_PLAINTEXT');
  await cluster.sim.run(async () => {
    await cluster.startZooKeeper();
    await cluster.storeUsers('alice', 'bob');
    await cluster.startBroker(1);
    const mechanism = SCRAM['SCRAM-SHA-256'];
    const logIn = (username: 'alice' | 'bob') =>
      cluster.dial(1, {
        login: scramLogin(cluster.client, mechanism, { username, password: PASSWORDS[username] }),
      });
    const connections = [await logIn('alice'), await logIn('bob'), await cluster.dial(1, loginOf('alice'))];
    const served = async () => {
      await cluster.sim.advance(100);
      const responses = await Promise.allSettled(
        connections.map(async (one) => one.request(pairs.Metadata, 1, { topics: [] })),
      );
      return responses.map(({ status }) => status === 'fulfilled');
    };
    const zk = await cluster.zookeeper();
    const storeBob = async (data: string) => {
      await zk.setData('/config/users/bob', Buffer.from(data), -1);
      await zk.create(configChangePath(), encodeConfigChange({ type: 'users', entity: 'bob' }), {
        mode: 'persistentSequential',
      });
    };
    const alice = {
      name: 'alice',
      mechanism: 1,
      ...saltPassword(mechanism, 'new', Buffer.from('s'), 4096),
    };
    await cluster.ask(1, pairs.AlterUserScramCredentials, 0, { deletions: [], upsertions: [alice] });
    for (const damaged of ['{"config":{"SCRAM-SHA-256":"damaged"}}', '{"config":']) {
      await storeBob(damaged);
      assert.deepEqual(await served(), [true, true, true]);
    }
    await cluster.ask(1, pairs.AlterUserScramCredentials, 0, { deletions: [alice], upsertions: [] });
    // Her PLAIN password is still valid.
    assert.deepEqual(await served(), [false, true, true]);
    await storeBob('{"config":{}}');
    assert.deepEqual(await served(), [false, false, true]);
    cluster.end();
  });
  const closed = cluster.sim.logLines.filter(({ text }) => text.includes('its SCRAM credential was deleted'));
  assert.match(JSON.stringify(closed), /User:alice/);
});

it('a broker closes a connection whose credential is deleted during the login', async () => {
  const cluster = new SecuredCluster('SASL_PLAINTEXT');
  await cluster.sim.run(async () => {
    await cluster.startZooKeeper();
    await cluster.storeUsers('alice');
    await cluster.startBroker(1);
    const mechanism = SCRAM['SCRAM-SHA-256'];
    const client = await scramLogin(cluster.client, mechanism, {
      username: 'alice',
      password: PASSWORDS.alice,
    }).start();
    const connection = await cluster.dial(1, {});
    await connection.request(pairs.SaslHandshake, 1, { mechanism: mechanism.name });
    const respondTo = (challenge: Buffer) => {
      const step = client.step(challenge);
      assert.equal(step.kind, 'send');
      return connection.request(pairs.SaslAuthenticate, 1, { authBytes: step.bytes });
    };
    const { authBytes } = await respondTo(Buffer.alloc(0));
    const deletions = [{ name: 'alice', mechanism: 1 }];
    await cluster.ask(1, pairs.AlterUserScramCredentials, 0, { deletions, upsertions: [] });
    await cluster.sim.advance(100);
    await assert.rejects(
      respondTo(authBytes).then(() => connection.request(pairs.Metadata, 1, { topics: [] })),
    );
    cluster.end();
  });
  assert.ok(cluster.sim.logLines.some(({ text }) => text.includes('its SCRAM credential was deleted')));
});

it('a broker accepts no credential from the default user, or from a znode with a noncanonical name', async () => {
  const cluster = new SecuredCluster('SASL_PLAINTEXT');
  await cluster.sim.run(async () => {
    await cluster.startZooKeeper();
    await cluster.storeUsers('bob');
    const zk = await cluster.zookeeper();
    for (const entity of ['<default>', '%61lice'])
      await zk.create(`/config/users/${entity}`, storedUser('bob'));
    await cluster.startBroker(1);
    const logIn = (username: string) =>
      cluster.dial(1, {
        login: scramLogin(cluster.client, SCRAM['SCRAM-SHA-256'], { username, password: PASSWORDS.bob }),
      });
    await logIn('bob');
    for (const username of ['<default>', 'alice'])
      await assert.rejects(logIn(username), /invalid credentials/);
    cluster.end();
  });
});
