import assert from 'node:assert/strict';
import { describe } from 'node:test';
import { inspect } from 'node:util';
import { securityOf } from '../../../../src/clients/zookeeper/core/client-options.ts';
import { findReadWriteServer } from '../../../../src/clients/zookeeper/core/find-read-write-server.ts';
import type { ZooKeeperClient } from '../../../../src/clients/zookeeper/core/zookeeper-client.ts';
import { Lock } from '../../../../src/clients/zookeeper/recipes/lock.ts';
import { loadZooKeeperSecurity } from '../../../../src/clients/zookeeper/security-properties.ts';
import {
  ANN,
  type SecuredZooKeeper,
  sslOf,
  securedStory as story,
} from '../../../support/security/secured-zookeeper.ts';

const SECURE = 'zk:2281';
const OWN = [{ perms: 31, id: { scheme: 'auth', id: '' } }];

async function whoIs(client: ZooKeeperClient): Promise<string[]> {
  const all = (await client.whoAmI()).map(({ authScheme, user }) => `${authScheme}:${user}`);
  return all.filter((name) => !name.startsWith('ip:')).sort();
}

const load = (zk: SecuredZooKeeper, properties: Record<string, string>) =>
  loadZooKeeperSecurity(zk.clientHost.env, new Map(Object.entries(properties)));

describe('a ZooKeeper client that authenticates', () => {
  story('does so on every connection before its watches and requests are sent', async (zk) => {
    const settings = { sessionRequireClientSASLAuth: 'true' };
    await zk.boot({ settings });
    const events: string[] = [];
    const client = await zk.connect({ sasl: ANN, onEvent: (event) => events.push(event) });
    await client.create('/own', 'a', { acl: OWN });
    await client.getData('/own', ({ type }) => events.push(type));
    zk.sim.network.breakConnections(['client'], ['zk']);
    await zk.sim.runUntil(() => client.state === 'connecting');
    await client.setData('/own', 'b');
    assert.deepEqual(events, ['connected', 'disconnected', 'connected', 'nodeDataChanged']);
    await assert.rejects((await zk.connect()).getData('/own'), { code: 'SESSIONCLOSEDREQUIRESASLAUTH' });
  });

  story('reports a wrong password, whether or not the server disconnects', async (zk) => {
    for (const settings of [
      {},
      { allowSaslFailedClients: 'true' },
      { sessionRequireClientSASLAuth: 'true' },
    ]) {
      await zk.boot({ settings });
      await assert.rejects(zk.connect({ sasl: { username: 'ann', password: 'wrong-secret' } }), {
        code: 'AUTHFAILED',
        message:
          /^AUTHFAILED: SASL authentication failed at zk:2181: .*does not accept this user name and password$/,
      });
    }
  });

  story('ends when a later login fails', async (zk) => {
    const client = await zk.connect({ sasl: ANN });
    const events: string[] = [];
    await client.exists('/a', ({ type }) => events.push(type));
    await zk.boot({ password: 'new-secret' });
    await zk.sim.runUntil(() => client.state === 'authFailed');
    await assert.rejects(client.getData('/'), { code: 'AUTHFAILED', message: /SASL authentication failed/ });
    assert.deepEqual(events, ['sessionEnded']);
  });
});

describe('a client of ZooKeeper with TLS', () => {
  story('is known by certificate and login, serves recipes, and shows no secret', async (zk) => {
    const auth = [{ scheme: 'digest', auth: Buffer.from('kim:digest-secret') }];
    const client = await zk.connect({
      connectString: SECURE,
      ssl: sslOf(zk.pki, zk.pki.client()),
      sasl: ANN,
      auth,
    });
    assert.deepEqual(await whoIs(client), ['digest:kim', 'sasl:ann', 'x509:CN=client']);
    await (await new Lock(client, '/lock').acquire()).release();
    const { env: _, ...own } = client as object as Record<string, object>;
    const shown = inspect(own, { depth: 4, showHidden: true, customInspect: false });
    assert.doesNotMatch(shown, /ann-secret|PRIVATE KEY|6b 69 6d 3a/);
  });

  story('says at once what is wrong with a handshake', async (zk) => {
    const { pki } = zk;
    const cases = [
      [pki.wrongHost(), pki.client(), /elsewhere\.invalid/],
      [pki.expired(), pki.client(), /expired/],
      [pki.foreign(), pki.client(), /certificate/],
      [pki.server(['zk']), undefined, /certificate/],
      [pki.server(['zk']), pki.foreign(), /certificate/],
    ] as const;
    for (const [identity, own, message] of cases) {
      await zk.boot({ identity });
      const beganMs = zk.sim.nowMs;
      const opening = zk.connect({ connectString: SECURE, ssl: sslOf(pki, own) });
      await assert.rejects(opening, {
        code: 'CONNECTIONLOSS',
        message: /accepted a session: TLS handshake with zk:2281 failed: /,
      });
      await assert.rejects(opening, { message });
      assert.ok(zk.sim.nowMs - beganMs < 1000);
    }
  });

  story('names the other kind of port', async (zk) => {
    const beganMs = zk.sim.nowMs;
    await assert.rejects(zk.connect({ connectString: SECURE }), /zk:2281 requires TLS/);
    assert.ok(zk.sim.nowMs - beganMs < 1000);
    await assert.rejects(
      zk.connect({ ssl: true, connectTimeoutMs: 2000 }),
      /TLS handshake with zk:2181 failed/,
    );
  });

  story('goes on past a server that it does not believe', async (zk) => {
    await zk.clientHost.env.net.listen({ port: 2281 }, (connection) => {
      const context = zk.clientHost.env.tls?.context({ identity: zk.pki.foreign() });
      context?.accept(connection, { clientAuth: 'none', timeoutMs: 1000 }).catch(() => connection.destroy());
    });
    for (let round = 0; round < 20 && !zk.logged.includes('TLS handshake with client'); round++) {
      const client = await zk.connect({
        connectString: `client:2281,${SECURE}`,
        ssl: sslOf(zk.pki, zk.pki.client()),
      });
      assert.equal(client.trouble, undefined);
    }
    assert.match(zk.logged, /TLS handshake with client:2281 failed/);
  });

  story('finds a server that takes writes', async (zk) => {
    const { env } = zk.clientHost;
    const server = { host: 'zk', port: 2281 };
    const security = securityOf(env, { ssl: sslOf(zk.pki, zk.pki.client()) });
    assert.equal(await new Promise((found) => findReadWriteServer(env, [server], security, found)), server);
  });
});

describe('the properties of a client of ZooKeeper', () => {
  story('name stores, which are reloaded when they change, and a section of a JAAS file', async (zk) => {
    const { pki, sim } = zk;
    const security = await load(zk, {
      'zookeeper.client.secure': 'true',
      'zookeeper.sasl.clientconfig': 'Other',
      ...zk.jaasOfClient('Other'),
      ...pki.zooKeeperProperties('/c', pki.client('CN=old'), 'PEM', 'zookeeper.ssl.'),
    });
    const client = await zk.connect({ connectString: SECURE, security });
    const afterBreak = async () => {
      await sim.advance(10);
      sim.network.breakConnections(['client'], ['zk']);
      await sim.runUntil(() => client.state === 'connecting');
      return whoIs(client);
    };
    pki.write('/c.key.pem', 'half written');
    assert.deepEqual(await afterBreak(), ['sasl:ann', 'x509:CN=old']);
    assert.match(zk.logged, /keeps using the previously loaded stores/);
    pki.writeKeyStore('/c.key.pem', pki.client('CN=new'));
    assert.deepEqual(await afterBreak(), ['sasl:ann', 'x509:CN=new']);
    const validFromMs = zk.clientHost.env.clock.nowMs() + 30_000;
    pki.writeKeyStore('/c.key.pem', pki.issue({ subject: 'CN=early', validFromMs }));
    assert.deepEqual(await afterBreak(), ['sasl:ann', 'x509:CN=new']);
    await sim.advance(30_000);
    assert.deepEqual(await afterBreak(), ['sasl:ann', 'x509:CN=early']);
  });

  story('turn off the check of the host name, in either spelling', async (zk) => {
    await zk.boot({ identity: zk.pki.wrongHost() });
    const stores = zk.pki.zooKeeperProperties('/c', zk.pki.client(), 'PEM', 'zookeeper.ssl.');
    const connect = async (more: Record<string, string>) => {
      const security = await load(zk, { 'zookeeper.ssl.client.enable': 'true', ...stores, ...more });
      return zk.connect({ connectString: SECURE, security });
    };
    await assert.rejects(connect({}), /elsewhere\.invalid/);
    await connect({ 'zookeeper.ssl.hostnameVerification': 'false' });
    await connect({ 'zookeeper.ssl.endpoint.identification.algorithm': '' });
  });

  story('are refused by name', async (zk) => {
    const cases = [
      [{ 'zookeeper.client.secure': 'yes' }, /^zookeeper\.client\.secure is yes: /],
      [{ 'zookeeper.sasl.clientconfig': 'Gone', ...zk.jaasOfClient() }, /names the JAAS section Gone/],
      [
        { 'zookeeper.client.secure': 'true', 'zookeeper.ssl.trustStore.location': '/no.pem' },
        /^zookeeper\.ssl\.trustStore\.location names \/no\.pem/,
      ],
      [
        { 'zookeeper.ssl.client.enable': 'true', 'zookeeper.ssl.truststore.location': '/no.pem' },
        /^zookeeper\.ssl\.truststore\.location names \/no\.pem/,
      ],
      [{ 'zookeeper.ssl.client.enable': 'true', 'zookeeper.ssl.crl.enable': 'true' }, /crl\.enable is true/],
    ] as const;
    for (const [properties, message] of cases)
      await assert.rejects(load(zk, properties), { name: 'ConfigError', message });
    await assert.rejects(zk.connect({ ssl: { ca: '/ca.pem' } }), /ssl\.ca is not PEM/);
  });
});
