/** The tasks on permissions, passwords and the audit log. */
import assert from 'node:assert/strict';
import { type AdminOptions, createAdmin, createProducer } from '../../../src/clients/kafka/index.ts';
import { connectZooKeeper } from '../../../src/clients/zookeeper/index.ts';
import type { Site } from './site.ts';
import { assertRefused, type Stage } from './stage.ts';

const DENIED = /TOPIC_AUTHORIZATION_FAILED/;
const WRONG_PASSWORD = /SASL_AUTHENTICATION_FAILED/;

function login(site: Site, username: string, tokenSecret?: string): AdminOptions {
  const password = tokenSecret ?? site.read(`${username}.password`).trim();
  return {
    bootstrapServers: site.addresses('saslPort'),
    ssl: { ca: site.read('ca.pem') },
    sasl: { mechanism: 'scram-sha-512', username, password, tokenAuth: tokenSecret !== undefined },
  };
}

function runAsAnn(site: Site, command: string): Promise<string> {
  return site.bash(
    `streamkeeper ${command} -b ${site.addresses('saslPort')} --command-config ann.properties`,
  );
}

/** The applications have had the page's ACLs since their start. */
export async function verifyLeastPrivilege({ site }: Stage): Promise<void> {
  for (const user of ['app', 'counter', 'connect', 'registry']) {
    await using admin = createAdmin(site.clientOptions(user));
    await using producer = createProducer(site.clientOptions(user));
    await assert.rejects(async () => await admin.createTopics([{ name: 'salaries' }]), { code: DENIED });
    await assert.rejects(async () => await admin.deleteTopics(['orders']), { code: DENIED });
    await assert.rejects(producer.send({ topic: 'java', value: 'denied' }), { code: DENIED });
  }
}

export async function addReader({ site, services }: Stage): Promise<void> {
  await site.runBlock('--deny');
  await site.runBlock('new_password ann');
  assert.match(await runAsAnn(site, 'consume orders -e'), /^0 1$/m);
  assert.match(await runAsAnn(site, 'group list'), /billing/);
  for (const command of ['consume connect-configs -e', 'produce orders denied', 'topic delete orders'])
    await assert.rejects(runAsAnn(site, command), /authoriz/i);
  await services.restartWithReaders(['ann']);
  assert.equal(await services.listSubjects(services.registryLogin('ann')), 200);
  assert.equal(await services.registerSchema(services.registryLogin('ann')), 403);
  assert.equal(await services.callConnect('ann'), 200);
  assert.equal(await services.callConnect('ann', { name: 'denied', config: {} }), 403);
}

/** Makes the brokers log in to each other as a new SCRAM user, from their next start. */
export async function configureBrokerLogin(site: Site, user: string): Promise<void> {
  await site.runBlock('new_password broker-b', { 'broker-b': user });
  const PASSWORD = site.read(`${user}.password`).trim();
  for (const host of site.hosts) {
    site.configureBroker(host, [
      'security.inter.broker.protocol=SASL_SSL',
      'sasl.mechanism.inter.broker.protocol=SCRAM-SHA-512',
      site.block('username="broker-b"', { 'broker-b': user, PASSWORD }),
    ]);
  }
}

export async function rotatePasswords({ site, say }: Stage): Promise<void> {
  const old = login(site, 'ann');
  await site.runBlock('new_password ann');
  assert.match(await runAsAnn(site, 'topic list'), /orders/);
  await assertRefused(old, WRONG_PASSWORD);

  await configureBrokerLogin(site, 'broker-b');
  say('restarting each broker');
  await site.restartBrokers();
  await site.runBlock('--delete-config', { ann: 'broker-a' });
  await assertRefused(login(site, 'broker-a'), WRONG_PASSWORD);
}

export async function removeUser({ site, services }: Stage): Promise<void> {
  await site.shell('issue ann ann extendedKeyUsage=clientAuth');
  await site.runBlock('--deny', { 'User:ann': 'User:CN=ann' });
  await using withPassword = createAdmin(login(site, 'ann'));
  await using withCertificate = createAdmin(site.clientOptions('ann'));
  const token = await withPassword.createDelegationToken();
  for (const open of [withPassword, withCertificate]) {
    // Connects to every broker.
    await open.apiVersions();
    await open.describeTopics(['orders']);
  }
  const registryLogin = services.registryLogin('ann');

  await site.runBlock('--delete-config');
  await services.restartWithReaders([]);

  // The brokers have closed the connections that used the password, so that client has to log in again.
  await assert.rejects(async () => await withPassword.describeTopics(['orders']), { code: WRONG_PASSWORD });
  await assert.rejects(async () => await withCertificate.describeTopics(['orders']), { code: DENIED });
  await assertRefused(login(site, 'ann'), WRONG_PASSWORD);
  await assertRefused(site.clientOptions('ann'), DENIED);
  await assertRefused(login(site, token.tokenId, token.hmac.toString('base64')), DENIED);
  assert.equal(await services.listSubjects(registryLogin), 401);
  assert.equal(await services.callConnect('ann'), 401);
  await verifyZooKeeperAccess(site);
}

/** ZooKeeper refuses a user without a certificate. With one, she can neither read credentials nor add ACLs. */
async function verifyZooKeeperAccess(site: Site): Promise<void> {
  const { ssl } = site.clientOptions('ann');
  for (const { clientPort } of site.hosts) {
    const connectString = `127.0.0.1:${clientPort}`;
    await assert.rejects(connectZooKeeper({ connectString, ssl: { ca: ssl.ca } }), /certificate/);
    await using client = await connectZooKeeper({ connectString, ssl });
    await assert.rejects(client.getChildren('/kafka/config/users'), { code: 'NOAUTH' });
    await assert.rejects(client.create('/kafka/kafka-acl/Topic/salaries', ''), { code: 'NOAUTH' });
  }
}

export async function findWhoDeleted({ site }: Stage): Promise<void> {
  await site.shell('streamkeeper topic create drafts; streamkeeper topic delete drafts');
  const found = await site.runBlock('allowed Delete on Topic');
  // One line: neither the denied deletions nor the streams application's DeleteRecords are listed.
  assert.match(found, /^.*User:CN=admin.*127\.0\.0\.1.*drafts.*\n$/);
  const changes = await site.runBlock('allowed Delete on Topic', { 'Delete on Topic': 'Alter on Cluster' });
  for (const request of ['CreateAcls', 'DeleteAcls', 'AlterUserScramCredentials'])
    assert.match(changes, new RegExp(`User:CN=admin.*${request}`));
}
