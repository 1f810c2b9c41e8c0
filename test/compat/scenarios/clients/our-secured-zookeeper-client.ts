import assert from 'node:assert/strict';
import type { ZooKeeperClientOptions } from '../../../../src/clients/zookeeper/core/client-options.ts';
import { ZooKeeperClient } from '../../../../src/clients/zookeeper/core/zookeeper-client.ts';
import { zooKeeperSecurity } from '../../../../src/clients/zookeeper/index.ts';
import type { Outcome } from '../../../../tools/peers/process.ts';
import { versions } from '../../../../tools/peers/toolbox.ts';
import { ANN, sslOf } from '../../../support/security/secured-zookeeper.ts';
import type { Scenario } from '../../scenario.ts';
import { SecuredApacheZooKeeper } from '../../secured-apache-zookeeper.ts';

const OWN = [{ perms: 31, id: { scheme: 'auth', id: '' } }];

function connect(zk: SecuredApacheZooKeeper, options: Partial<ZooKeeperClientOptions>) {
  return ZooKeeperClient.connect(zk.env, { connectString: zk.secure, ...options });
}

async function whoIs(opening: Promise<ZooKeeperClient>): Promise<string[]> {
  await using client = await opening;
  const all = (await client.whoAmI()).map(({ authScheme, user }) => `${authScheme}:${user}`);
  return all.filter((name) => !name.startsWith('ip:')).sort();
}

async function shows(running: Promise<Outcome>, exitCode: number, text: RegExp): Promise<void> {
  const { code, stdout, stderr } = await running;
  assert.match(stdout + stderr, text);
  assert.doesNotMatch(stdout + stderr, /-secret/);
  assert.equal(code, exitCode, stdout + stderr);
}

async function ofClient(zk: SecuredApacheZooKeeper): Promise<void> {
  const { pki } = zk;
  const ssl = sslOf(pki, pki.client());
  assert.deepEqual(await whoIs(connect(zk, { ssl, sasl: ANN })), ['sasl:ann', 'x509:CN=client']);
  assert.deepEqual(await whoIs(connect(zk, { connectString: zk.plain, sasl: ANN })), ['sasl:ann']);
  const stores = pki.zooKeeperProperties(zk.path('own'), pki.client('CN=own'), 'PKCS12', 'zookeeper.ssl.');
  const security = await zooKeeperSecurity({ 'zookeeper.client.secure': 'true', ...stores });
  assert.deepEqual(await whoIs(connect(zk, { security })), ['x509:CN=own']);
  const connectTimeoutMs = 5000;
  const wrong: [Partial<ZooKeeperClientOptions>, RegExp][] = [
    [{ ssl, sasl: { ...ANN, password: 'wrong' } }, /AUTHFAILED: SASL authentication failed/],
    [{ ssl, sasl: { ...ANN, username: 'nobody' } }, /AUTHFAILED: SASL authentication failed/],
    [{ ssl: true }, /accepted a session: TLS handshake with .* failed: .*certificate/],
    [
      { ssl: { ...ssl, servername: 'elsewhere.invalid' } },
      /accepted a session: TLS handshake with .* failed: .*elsewhere/,
    ],
    [{ ssl: sslOf(pki) }, /accepted a session: TLS handshake with .* failed: .*certificate/],
    [{ ssl: sslOf(pki, pki.foreign()) }, /accepted a session: TLS handshake with .* failed: .*certificate/],
    [{ ssl: sslOf(pki, pki.expired()) }, /accepted a session: TLS handshake with .* failed: .*certificate/],
    [{ ssl, connectString: zk.plain, connectTimeoutMs }, /TLS handshake with .* failed/],
    [{ connectTimeoutMs }, /requires? TLS/],
  ];
  for (const [options, message] of wrong) await assert.rejects(connect(zk, options), message);
}

async function ofCommands(zk: SecuredApacheZooKeeper): Promise<void> {
  const stores = zk.pki.zooKeeperProperties(zk.path('cli'), zk.pki.client(), 'PKCS12', 'zookeeper.ssl.');
  const tls = { 'zookeeper.client.secure': 'true', ...stores };
  const flags = Object.entries(tls).map(([key, value]) => `-D${key}=${value}`);
  const file = zk.propertiesFile('client.properties', tls);
  const shell = (args: string[], CLIENT_JVMFLAGS: string) =>
    zk.ours('zkCli.sh', ['-server', zk.secure, ...args, 'whoami'], { CLIENT_JVMFLAGS });
  await shows(shell([], flags.join(' ')), 0, /x509: CN=client/);
  await shows(shell(['-client-configuration', file], zk.loginFlag()), 0, /SaslAuthenticated.*sasl: ann/s);
  await shows(
    shell(['-client-configuration', file], zk.loginFlag('bad-secret')),
    1,
    /SASL authentication failed.*= AuthFailed/s,
  );
  await shows(
    shell([], '-Dzookeeper.client.secure=true'),
    1,
    /TLS handshake with .* failed: .*= ConnectionLoss/s,
  );
  await shows(shell([], ''), 1, /requires? TLS/);
  const ofKafka = [zk.secure, 'whoami', '-zk-tls-config-file', zk.tlsFile()];
  await shows(
    zk.ours('zookeeper-shell.sh', ofKafka, { KAFKA_OPTS: zk.loginFlag() }),
    0,
    /^(?=.*x509: CN=client)(?=.*sasl: ann)/s,
  );
  const verb = (...words: string[]) =>
    zk.ours('streamkeeper', [...words, '-z', zk.secure, '--zookeeper-config', file]);
  await shows(verb('zk', 'ls', '/'), 0, /zookeeper/);
  await shows(verb('zk', 'status'), 0, /standalone/);
  await shows(
    zk.ours('streamkeeper', ['zk', 'status', '-z', zk.secure]),
    1,
    /TLS handshake failed|no answer/,
  );
  const zooCfg = zk.propertiesFile('status.cfg', {
    dataDir: zk.workspace.dir('status'),
    secureClientPort: zk.secure.split(':')[1] ?? '',
    secureClientPortAddress: '127.0.0.1',
    ...zk.pki.zooKeeperProperties(zk.path('status'), zk.pki.server(['elsewhere.invalid'])),
  });
  const status = (CLIENT_JVMFLAGS: string) => zk.ours('zkServer.sh', ['status', zooCfg], { CLIENT_JVMFLAGS });
  await shows(status(''), 0, /Client SSL: true\.\nMode: standalone/);
  await shows(status(flags.join(' ')), 0, /Mode: standalone/);
  await shows(
    status(flags.filter((flag) => flag.includes('keyStore')).join(' ')),
    1,
    /TLS handshake failed: /,
  );
}

/** A session lives through a restart, after which its server wants a login, no certificate, and TLS 1.2. */
async function ofRestart(zk: SecuredApacheZooKeeper): Promise<void> {
  await using client = await connect(zk, {
    ssl: sslOf(zk.pki, zk.pki.client()),
    sasl: ANN,
    sessionTimeoutMs: 40_000,
  });
  await client.create('/own', 'a', { acl: OWN });
  const changed = new Promise((resolve) => void client.getData('/own', ({ type }) => resolve(type)));
  await client.sync('/');
  const config = {
    sessionRequireClientSASLAuth: 'true',
    'ssl.clientAuth': 'none',
    'ssl.enabledProtocols': 'TLSv1.2',
  };
  await zk.boot({ hasSasl: true, config });
  await client.connected();
  await client.setData('/own', 'b');
  assert.equal(await changed, 'nodeDataChanged');
  const ssl = sslOf(zk.pki);
  assert.deepEqual(await whoIs(connect(zk, { ssl, sasl: ANN })), ['sasl:ann']);
  await assert.rejects(whoIs(connect(zk, { ssl })), { code: 'SESSIONCLOSEDREQUIRESASLAUTH' });
  await assert.rejects(connect(zk, { ssl, sasl: { ...ANN, password: 'wrong' } }), { code: 'AUTHFAILED' });
  await assert.rejects(
    connect(zk, { ssl: { ...ssl, minVersion: 'TLSv1.3' } }),
    /accepted a session: TLS handshake with .* failed/,
  );
}

export const ourSecuredZooKeeperClientScenario: Scenario = {
  name: `our ZooKeeper client and shell on a secured ZooKeeper ${versions.zookeeper}`,
  shows: 'TLS, mutual TLS and SASL, and the reason of each refusal',
  fullOnly: true,
  async run({ toolbox }) {
    await using zk = new SecuredApacheZooKeeper(toolbox);
    await zk.boot({ hasSasl: true });
    await ofClient(zk);
    await ofCommands(zk);
    await ofRestart(zk);
    await zk.boot({ hasSasl: false, identity: zk.pki.expired() });
    await assert.rejects(
      connect(zk, { ssl: sslOf(zk.pki, zk.pki.client()) }),
      /TLS handshake with .* failed: .*expired/,
    );
    await assert.rejects(connect(zk, { connectString: zk.plain, sasl: ANN }), /AUTHFAILED: .*it has no SASL/);
    return 'the client, zkCli.sh, zookeeper-shell, zkServer.sh status and streamkeeper zk';
  },
};
