import assert from 'node:assert/strict';
import { describe } from 'node:test';
import { securityConfigOf } from '../../../src/clients/kafka/config/security-properties.ts';
import { BrokerConnection } from '../../../src/clients/kafka/network/broker-connection.ts';
import { loadZooKeeperSecurity } from '../../../src/clients/zookeeper/security-properties.ts';
import { type TlsIdentity, tlsContext } from '../../../src/env/tls.ts';
import { loadBrokerConfig } from '../../../src/kafka/config/broker-config.ts';
import { startBroker } from '../../../src/kafka/server/broker.ts';
// A simulation does not wait for lazily loaded modules.
import '../../../src/kafka/authentication/secured-listeners.ts';
import { OAUTH_MODULE } from '../../../src/security/sasl/jaas/login-modules.ts';
import { kafkaServerMechanism } from '../../../src/security/sasl/kafka-sasl.ts';
import { kafkaTlsSettings } from '../../../src/security/tls/kafka-settings.ts';
import { completeConfig } from '../../../src/zookeeper/server/config/config.ts';
import { loadSecurity } from '../../../src/zookeeper/server/security/load-security.ts';
import { Metadata } from '../../support/kafka/pairs.ts';
import { STORE_PASSWORD } from '../../support/security/pki.ts';
import { withJwks } from '../../support/security/sasl.ts';
import { type SecuredZooKeeper, securedStory as story } from '../../support/security/secured-zookeeper.ts';

type Values = Record<string, string>;

const MISSING = new Map([['javax.net.ssl.trustStore', '/missing.p12']]);

function jvmFlags({ pki }: SecuredZooKeeper, trusted = pki.trusted): Map<string, string> {
  return new Map([
    ['javax.net.ssl.trustStore', pki.writeTrustStore('/jvm.p12', trusted)],
    ['javax.net.ssl.trustStorePassword', STORE_PASSWORD],
  ]);
}

function brokerOf(zk: SecuredZooKeeper, settings: Values, systemProperties: Map<string, string>) {
  const all = {
    'broker.id': '7',
    listeners: 'PLAINTEXT://client:9092,SSL://client:9093',
    'log.dirs': '/kafka',
    'zookeeper.connect': 'zk:2181',
    'ssl.keystore.type': 'PEM',
    'ssl.keystore.location': zk.pki.writeKeyStore('/broker.pem', zk.pki.server(['client'])),
    ...settings,
  };
  const { config } = loadBrokerConfig(
    Object.entries(all).map(([key, value]) => ({ key, value, where: 'test' })),
  );
  return startBroker(zk.clientHost.env, config, { systemProperties });
}

async function requestMetadata(zk: SecuredZooKeeper, identity: TlsIdentity): Promise<void> {
  const { env } = zk.sim.host('app');
  const connection = await BrokerConnection.connect(env, {
    host: 'client',
    port: 9093,
    clientId: 'test',
    connectTimeoutMs: 10_000,
    requestTimeoutMs: 10_000,
    security: { tls: { context: tlsContext(env, { identity, trusted: zk.pki.trusted }), verifies: 'host' } },
  });
  await connection.request(Metadata, 1, { topics: [] });
  connection.close();
}

async function connectToZooKeeper(zk: SecuredZooKeeper, properties: Values, connectString = 'zk:2281') {
  const all = new Map(Object.entries({ 'zookeeper.client.secure': 'true', ...properties }));
  const security = await loadZooKeeperSecurity(zk.clientHost.env, all);
  await zk.connect({ connectString, security });
  return security;
}

describe("the JVM's trust store", () => {
  story('verifies clients and brokers at a listener without a trust store', async (zk) => {
    const settings = { 'ssl.client.auth': 'required', 'inter.broker.listener.name': 'SSL' };
    await using _ = await brokerOf(zk, settings, jvmFlags(zk));
    await requestMetadata(zk, zk.pki.client());
    await assert.rejects(requestMetadata(zk, zk.pki.foreign()), { code: 'SSL_AUTHENTICATION_FAILED' });
    assert.doesNotMatch(zk.logged, /every CA/);
  });

  story('adds nothing to the trust store of a listener', async (zk) => {
    const foreign = zk.pki.foreign();
    const settings = { 'ssl.client.auth': 'required', ...zk.pki.kafkaProperties('/own') };
    await using _ = await brokerOf(zk, settings, jvmFlags(zk, foreign.chain.slice(1)));
    await assert.rejects(requestMetadata(zk, foreign), { code: 'SSL_AUTHENTICATION_FAILED' });
  });

  story('has to exist only where a peer is verified against it', async (zk) => {
    await assert.rejects(
      brokerOf(zk, { 'ssl.client.auth': 'required' }, MISSING),
      /-Djavax.net.ssl.trustStore names \/missing.p12, which does not exist/,
    );
    await using _ = await brokerOf(zk, {}, MISSING);
  });

  story("falls back on Node's CAs if it is missing and only servers are verified", async (zk) => {
    await loadZooKeeperSecurity(
      zk.clientHost.env,
      new Map([['zookeeper.client.secure', 'true'], ...MISSING]),
    );
    assert.match(zk.logged, /missing.p12, which does not exist, so Node's CAs are trusted/);
  });

  story('verifies brokers for a Kafka client', async (zk) => {
    await using _ = await brokerOf(zk, {}, new Map());
    const { env } = zk.clientHost;
    const tls = await securityConfigOf(new Map([['security.protocol', 'SSL']]), jvmFlags(zk))?.tls?.(env);
    const socket = await env.net.connect({ host: 'client', port: 9093 });
    const connection = await tls?.context.connect(socket, {
      host: 'client',
      verifies: 'host',
      timeoutMs: 1000,
    });
    assert.equal(connection?.tls?.version, 'TLSv1.3');
  });

  story('verifies ZooKeeper for its clients', async (zk) => {
    const key = { 'zookeeper.ssl.keyStore.location': zk.pki.writeKeyStore('/key.pem', zk.pki.client()) };
    await connectToZooKeeper(zk, { ...key, ...Object.fromEntries(jvmFlags(zk)) });
  });

  story("verifies peers under ZooKeeper's ssl.quorum settings", async (zk) => {
    const config = completeConfig({
      dataDir: '/data',
      adminEnabled: true,
      adminForceHttps: true,
      adminNeedClientAuth: true,
      quorumTls: { identity: zk.pki.server() },
      systemProperties: jvmFlags(zk),
    });
    const { env } = zk.clientHost;
    const security = await loadSecurity(env, config);
    const accepted = new Promise((resolve) => void security.adminListen({ port: 8443 }, resolve));
    await zk.sim.advance(10);
    const context = tlsContext(env, { identity: zk.pki.client(), trusted: zk.pki.trusted });
    const socket = await env.net.connect({ host: 'client', port: 8443 });
    await context.connect(socket, { host: 'localhost', verifies: 'host', timeoutMs: 1000 });
    assert.doesNotMatch(zk.logged, /any public CA/);
    await accepted;
    security.close();
  });

  story('verifies an OAuth endpoint', async (zk) => {
    const { env } = zk.sim.host('idp');
    const context = tlsContext(env, { identity: zk.pki.server(['idp']) });
    let handshakes = 0;
    await env.net.listen({ port: 443 }, (socket) => {
      context.accept(socket, { clientAuth: 'none', timeoutMs: 1000 }).then(
        (connection) => {
          handshakes++;
          connection.destroy();
        },
        () => socket.destroy(),
      );
    });
    const settings: Values = {
      'oauthbearer.sasl.jaas.config': `${OAUTH_MODULE} required;`,
      ...withJwks('https://idp/keys'),
    };
    const mechanism = kafkaServerMechanism(zk.clientHost.env, {
      mechanism: 'OAUTHBEARER',
      listener: 'OUTER',
      setting: (key) => settings[key],
      scramLookup: () => undefined,
      systemProperties: jvmFlags(zk),
    });
    await assert.rejects(async () => mechanism.prepare?.(), /No keys from/);
    mechanism.close?.();
    assert.notEqual(handshakes, 0);
  });
});

describe("the JDK's TLS settings", () => {
  async function sessionWith(zk: SecuredZooKeeper, flags: Values, settings: Values = {}) {
    await using _ = await brokerOf(zk, settings, new Map(Object.entries(flags)));
    const { env } = zk.sim.host('app');
    const plain = await env.net.connect({ host: 'client', port: 9093 });
    const options = { host: 'client', verifies: 'nothing', timeoutMs: 10_000 } as const;
    const connection = await tlsContext(env, {}).connect(plain, options);
    connection.destroy();
    return connection.tls;
  }

  story('disable protocols and cipher suites, and what is ignored is logged', async (zk) => {
    const lines =
      'jdk.tls.disabledAlgorithms=SSLv3, TLSv1.3, AES_256_GCM, RSA keySize < 4096\nocsp.enable=true';
    const file = `=${zk.pki.write('/java.security', lines)}`;
    const session = await sessionWith(zk, {
      'java.security.properties': file,
      'jdk.tls.namedGroups': 'x448',
    });
    assert.equal(session?.cipher, 'TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256');
    for (const warning of [
      /ignored: RSA keySize < 4096/,
      /ignored: ocsp.enable/,
      /namedGroups is not supported/,
    ])
      assert.match(zk.logged, warning);
  });

  story('give the default cipher suites, and a missing file is a warning', async (zk) => {
    const [chacha, aes] = ['TLS_CHACHA20_POLY1305_SHA256', 'TLS_AES_128_GCM_SHA256'];
    const flags = { 'jdk.tls.server.cipherSuites': chacha, 'java.security.properties': '/missing' };
    assert.equal((await sessionWith(zk, flags))?.cipher, chacha);
    assert.equal((await sessionWith(zk, flags, { 'ssl.cipher.suites': aes }))?.cipher, aes);
    assert.match(zk.logged, /names \/missing, which does not exist/);
  });
});

describe('host name verification of a ZooKeeper client', () => {
  story('accepts the address of the host, except in FIPS mode, and no other address', async (zk) => {
    const stores = zk.pki.zooKeeperProperties('/c', zk.pki.client(), 'PEM', 'zookeeper.ssl.');
    await zk.boot({ identity: zk.pki.server([zk.host.address]) });
    await connectToZooKeeper(zk, stores);
    await assert.rejects(connectToZooKeeper(zk, { ...stores, 'zookeeper.fips-mode': 'true' }), /but not zk/);
    await zk.boot({ identity: zk.pki.server([zk.clientHost.address]) });
    await assert.rejects(connectToZooKeeper(zk, stores), /but not zk/);
  });

  story('makes a reverse lookup only with allowReverseDnsLookup', async (zk) => {
    zk.clientHost.env.net.reverse = async () => 'zk';
    const stores = zk.pki.zooKeeperProperties('/c', zk.pki.client(), 'PEM', 'zookeeper.ssl.');
    await assert.rejects(
      connectToZooKeeper(zk, stores, `${zk.host.address}:2281`),
      /connect using one of its names/,
    );
    const allowed = { ...stores, 'zookeeper.ssl.allowReverseDnsLookup': 'true' };
    await connectToZooKeeper(zk, allowed, `${zk.host.address}:2281`);
    // A PTR record with the name of another host.
    zk.clientHost.env.net.reverse = async () => 'client';
    await zk.boot({ identity: zk.pki.server(['client']) });
    await assert.rejects(connectToZooKeeper(zk, allowed, `${zk.host.address}:2281`), /names client but not/);
  });
});

describe("a client's key store", () => {
  story('without keys gives a connection without a certificate', async (zk) => {
    await zk.boot({ settings: { 'ssl.clientAuth': 'want' } });
    const store = zk.pki.writeTrustStore('/no-key.p12');
    const security = await connectToZooKeeper(zk, {
      ...zk.pki.zooKeeperProperties('/c', undefined, 'PEM', 'zookeeper.ssl.'),
      'zookeeper.ssl.keyStore.location': store,
      'zookeeper.ssl.keyStore.password': STORE_PASSWORD,
    });
    assert.equal(security.isIdentified, false);
    const values: Values = { 'ssl.keystore.location': store, 'ssl.keystore.password': STORE_PASSWORD };
    const kafka = await kafkaTlsSettings(zk.clientHost.env, (name) => values[name], { side: 'client' });
    assert.equal(kafka.identity, undefined);
  });

  story('with a key from another CA is rejected with the remedy', async (zk) => {
    await using _ = await brokerOf(zk, { 'ssl.client.auth': 'requested' }, jvmFlags(zk));
    await assert.rejects(requestMetadata(zk, zk.pki.foreign()), /remove the key store/);
  });
});
