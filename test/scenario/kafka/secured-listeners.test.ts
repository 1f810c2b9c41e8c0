import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { BrokerSecurity } from '../../../src/clients/kafka/network/broker-security.ts';
import { loadBrokerConfig } from '../../../src/kafka/config/broker-config.ts';
import { startBroker } from '../../../src/kafka/server/broker.ts';
import { configChangePath, encodeConfigChange } from '../../../src/kafka/zk/znodes/config-change.ts';
import { PLAIN_MODULE } from '../../../src/security/sasl/jaas/login-modules.ts';
import { plainLogin } from '../../../src/security/sasl/plain.ts';
import { scramLogin } from '../../../src/security/sasl/scram.ts';
import { SCRAM, saltPassword } from '../../../src/security/sasl/scram-credential.ts';
import { ApiKey } from '../../../src/wire/kafka/apis.ts';
import { ErrorCode } from '../../../src/wire/kafka/errors.ts';
import { buildBatch } from '../../../src/wire/kafka/records/builder.ts';
import { LoginPeer, requestFrame, responseIn } from '../../support/kafka/login-peer.ts';
import * as pairs from '../../support/kafka/pairs.ts';
import { loginOf, SECURED_PORT, SecuredCluster } from '../../support/kafka/secured-cluster.ts';
import { PASSWORDS } from '../../support/security/listener-users.ts';
import { Pki } from '../../support/security/pki.ts';

const { Metadata, Produce, SaslAuthenticate, SaslHandshake } = pairs;
const OWN = 'listener.name.secured';

function story(
  name: string,
  made: ConstructorParameters<typeof SecuredCluster>,
  tell: (cluster: SecuredCluster) => Promise<void>,
): void {
  it(name, async () => {
    const cluster = new SecuredCluster(...made);
    await cluster.sim.run(async () => {
      await tell(cluster);
      cluster.end();
    });
    assert.doesNotMatch(JSON.stringify(cluster.sim.logLines), /secret-of|PRIVATE KEY/);
  });
}

/** Starts one broker, and returns the principal that it assigns to a client. */
async function watched(cluster: SecuredCluster) {
  let principal = '';
  cluster.interceptors.push((_request, { connection }, next) => {
    principal = connection.principal;
    return next();
  });
  await cluster.start(1);
  return async (security: BrokerSecurity, port = SECURED_PORT) => {
    const connection = await cluster.dial(1, security, port);
    await connection.request(Metadata, 1, { topics: [] });
    connection.close();
    return principal;
  };
}

/** Returns the broker's reason, or null. */
async function alter(
  cluster: SecuredCluster,
  values: Readonly<Record<string, string>>,
): Promise<string | null> {
  const configs = Object.entries(values).map(([name, value]) => ({ name, value, configOperation: 0 }));
  const request = { resources: [{ resourceType: 4, resourceName: '1', configs }], validateOnly: false };
  const [answer] = (await cluster.ask(1, pairs.IncrementalAlterConfigs, 1, request)).responses;
  await cluster.sim.advance(100);
  return answer?.errorCode === 0 ? null : (answer?.errorMessage ?? '');
}

const logged = ({ sim }: SecuredCluster, text: RegExp) =>
  sim.logLines.filter((line) => text.test(`${line.text} ${JSON.stringify(line.fields)}`));

async function stranger({ sim }: SecuredCluster, host = 'client'): Promise<LoginPeer> {
  return new LoginPeer(await sim.host(host).env.net.connect({ host: 'broker-1', port: SECURED_PORT }));
}

const handshake = requestFrame(SaslHandshake.request, 1, { mechanism: 'PLAIN' });
const token = requestFrame(SaslAuthenticate.request, 2, {
  authBytes: Buffer.from(`\0alice\0${PASSWORDS.alice}`),
});
const produce = requestFrame(Produce.request, 9, {
  acks: -1,
  timeoutMs: 5000,
  topicData: [
    {
      name: 't',
      partitionData: [
        { index: 0, records: buildBatch([{ timestamp: 0, key: null, value: Buffer.alloc(3000) }]) },
      ],
    },
  ],
});

describe('a listener of SSL', () => {
  const rules = {
    'ssl.client.auth': 'requested',
    'ssl.principal.mapping.rules': 'RULE:^CN=([^,]*),O=Us$/$1/U',
  };
  story('makes users of certificates, and takes no bad one', ['SSL', rules], async (cluster) => {
    const userOf = await watched(cluster);
    const { pki } = cluster;
    assert.equal(await userOf(cluster.tls(pki.client('CN=alice,O=Us'))), 'User:ALICE');
    assert.equal(await userOf(cluster.tls()), 'User:ANONYMOUS');
    for (const identity of [
      pki.client('CN=alice,O=Them'),
      pki.foreign('CN=a,O=Us'),
      pki.expired('CN=a,O=Us'),
    ]) {
      await assert.rejects(userOf(cluster.tls(identity)));
    }
    await assert.rejects(userOf({}));
    assert.equal(logged(cluster, /a TLS handshake has failed/).length, 3);
    assert.equal(logged(cluster, /no rule in ssl.principal.mapping.rules/).length, 1);
  });

  story('exchanges its stores while connections stay', ['SSL'], async (cluster) => {
    const userOf = await watched(cluster);
    const old = await cluster.dial(1, cluster.tls());
    const again = () => alter(cluster, { [`${OWN}.ssl.keystore.location`]: '/tls/key.pem' });
    const next = new Pki(cluster.client, 'CN=Next CA');
    const renewed = next.server(['broker-1', 'more'], 'CN=broker-1');
    for (const [identity, reason] of [
      [cluster.pki.server(['broker-1'], 'CN=other'), /DistinguishedName does not match/],
      [cluster.pki.server(['other'], 'CN=broker-1'), /SubjectAltNames do not match/],
      [renewed, /could not connect to each other/],
      [{ key: 'no key', chain: [] }, /listener.name.secured.ssl.keystore.location/],
    ] as const) {
      cluster.writeStores(1, identity);
      assert.match((await again()) ?? '', reason);
    }
    await userOf(cluster.tls());
    const both = [...cluster.pki.trusted, ...next.trusted];
    cluster.writeStores(1, cluster.identityOf(1), both);
    assert.equal(await again(), null);
    cluster.writeStores(1, renewed, both);
    assert.equal(await again(), null);
    await userOf(cluster.tls(undefined, next.trusted));
    await assert.rejects(userOf(cluster.tls()), { code: 'SSL_AUTHENTICATION_FAILED' });
    assert.equal((await old.request(Metadata, 1, { topics: [] })).brokers.length, 1);
  });

  story('reloads renewed files without a configuration change', ['SSL'], async (cluster) => {
    const userOf = await watched(cluster);
    const old = await cluster.dial(1, cluster.tls());
    const next = new Pki(cluster.client, 'CN=Next CA');
    const both = [...cluster.pki.trusted, ...next.trusted];
    for (const identity of [cluster.identityOf(1), next.server(['broker-1'], 'CN=broker-1')]) {
      cluster.writeStores(1, identity, both);
      await cluster.sim.advance(2000);
    }
    assert.equal(await userOf(cluster.tls(undefined, next.trusted)), 'User:ANONYMOUS');
    await assert.rejects(userOf(cluster.tls()), { code: 'SSL_AUTHENTICATION_FAILED' });
    assert.equal((await old.request(Metadata, 1, { topics: [] })).brokers.length, 1);
    assert.equal(logged(cluster, /reloaded the TLS/).length, 2);
  });

  const forClients = { 'inter.broker.listener.name': 'PLAINTEXT' };
  story('keeps its stores and warns once for each bad file', ['SSL', forClients], async (cluster) => {
    const userOf = await watched(cluster);
    const { key, chain } = cluster.identityOf(1);
    const dated = (validFromMs: number, validForMs: number) =>
      cluster.pki.issue({ subject: 'CN=broker-1', hosts: ['broker-1'], validFromMs, validForMs });
    for (const [index, identity] of [
      { key, chain: [chain.join('').slice(0, 200)] },
      { key, chain: cluster.identityOf(1).chain },
      dated(0, 1000),
      dated(cluster.client.clock.nowMs() + 200_000, 86_400_000),
    ].entries()) {
      cluster.writeStores(1, identity);
      await cluster.sim.advance(35_000);
      assert.equal(await userOf(cluster.tls()), 'User:ANONYMOUS');
      assert.equal(logged(cluster, /cannot reload the changed TLS stores/).length, index + 1);
    }
    assert.equal(logged(cluster, /reloaded the TLS/).length, 0);
    // The last certificate becomes valid.
    await cluster.sim.advance(100_000);
    assert.equal(logged(cluster, /reloaded the TLS/).length, 1);
  });

  story(
    'takes no certificate before its start through a configuration change',
    ['SSL', forClients],
    async (cluster) => {
      const userOf = await watched(cluster);
      const validFromMs = cluster.client.clock.nowMs() + 200_000;
      const early = cluster.pki.issue({ subject: 'CN=broker-1', hosts: ['broker-1'], validFromMs });
      new Pki(cluster.host(1).env).writeKeyStore('/tls/early.pem', early);
      const refusal = await alter(cluster, { [`${OWN}.ssl.keystore.location`]: '/tls/early.pem' });
      assert.match(refusal ?? '', /not valid before/);
      cluster.writeStores(1, early);
      assert.equal(await alter(cluster, { 'leader.replication.throttled.rate': '1000' }), null);
      assert.equal(await userOf(cluster.tls()), 'User:ANONYMOUS');
    },
  );

  story('replaces an inter-broker certificate that has expired', ['SSL'], async (cluster) => {
    const validFromMs = cluster.client.clock.nowMs() - 1000;
    const names = { subject: 'CN=broker-1', hosts: ['broker-1'] };
    cluster.writeStores(1, cluster.pki.issue({ ...names, validFromMs, validForMs: 20_000 }));
    const userOf = await watched(cluster);
    await cluster.sim.advance(20_000);
    await assert.rejects(userOf(cluster.tls()), { code: 'SSL_AUTHENTICATION_FAILED' });
    cluster.writeStores(1);
    await cluster.sim.advance(2000);
    assert.equal(await userOf(cluster.tls()), 'User:ANONYMOUS');
  });
});

describe('a listener of SASL', () => {
  story('refuses a short Metadata within a login topic by topic', ['SASL_PLAINTEXT'], async (cluster) => {
    await cluster.start(1);
    const answerTo = async (name: string, version: number) => {
      const peer = await stranger(cluster);
      peer.send(handshake, requestFrame(Metadata.request, version, { topics: [{ name }] }));
      await peer.next();
      const answer = await peer.next();
      assert.equal(await peer.next(), undefined);
      return answer && responseIn(answer, Metadata.response, version);
    };
    for (const version of [0, 6, 12]) {
      const answer = await answerTo('t', version);
      assert.deepEqual(answer?.brokers, []);
      assert.deepEqual(
        answer.topics.map(({ name, errorCode }) => [name, errorCode]),
        [['t', ErrorCode.ILLEGAL_SASL_STATE]],
      );
    }
    assert.equal(await answerTo('t'.repeat(600), 6), undefined);
  });

  story(
    'asks for certificates by its own setting alone',
    ['SASL_SSL', { 'ssl.client.auth': 'required' }],
    async (cluster) => {
      const userOf = await watched(cluster);
      assert.equal(await userOf({ ...cluster.tls(), ...loginOf('bob') }), 'User:bob');
      await cluster.stop(1);
      await cluster.startBroker(1, { [`${OWN}.ssl.client.auth`]: 'required' });
      await assert.rejects(userOf({ ...cluster.tls(), ...loginOf('bob') }), {
        code: 'SSL_AUTHENTICATION_FAILED',
      });
      assert.equal(await userOf({ ...cluster.tls(cluster.pki.client()), ...loginOf('bob') }), 'User:bob');
    },
  );

  story('follows the credentials of SCRAM', ['SASL_PLAINTEXT'], async (cluster) => {
    const userOf = await watched(cluster);
    const [name, mechanism] = ['a,b=c /', SCRAM['SCRAM-SHA-256']];
    const login = scramLogin(cluster.client, mechanism, { username: name, password: 'p' });
    const upsertion = { name, mechanism: 1, ...saltPassword(mechanism, 'p', Buffer.from('s'), 4096) };
    await cluster.ask(1, pairs.AlterUserScramCredentials, 0, { deletions: [], upsertions: [upsertion] });
    await cluster.sim.advance(100);
    assert.equal(await userOf({ login }), `User:${name}`);
    await cluster.ask(1, pairs.AlterUserScramCredentials, 0, { deletions: [upsertion], upsertions: [] });
    await cluster.sim.advance(100);
    await assert.rejects(userOf({ login }), { code: 'SASL_AUTHENTICATION_FAILED' });
  });

  story('forgets a credential whose node it cannot read any more', ['SASL_PLAINTEXT'], async (cluster) => {
    await cluster.startZooKeeper();
    await cluster.storeUsers('alice', 'bob');
    await cluster.startBroker(1);
    const logIn = (username: 'alice' | 'bob') => {
      const user = { username, password: PASSWORDS[username] };
      return cluster.dial(1, { login: scramLogin(cluster.client, SCRAM['SCRAM-SHA-256'], user) });
    };
    const zk = await cluster.zookeeper();
    await zk.setData('/config/users/alice', Buffer.from('{"config":{"SCRAM-SHA-256":"secret-of-alice'), -1);
    await zk.setACL('/config/users/bob', [{ perms: 31, id: { scheme: 'digest', id: 'other:x' } }], -1);
    for (const entity of ['alice', 'bob'] as const) {
      await logIn(entity);
      const news = encodeConfigChange({ type: 'users', entity });
      await zk.create(configChangePath(), news, { mode: 'persistentSequential' });
      await cluster.sim.advance(100);
      await assert.rejects(logIn(entity), { code: 'SASL_AUTHENTICATION_FAILED' });
    }
    assert.equal(logged(cluster, /users\/alice does not hold JSON/).length, 1);
  });

  const unlimited = { 'sasl.server.max.receive.size': '-1' };
  story('takes -1 for no limit of the frames of a login', ['SASL_PLAINTEXT', unlimited], async (cluster) => {
    const principalOf = await watched(cluster);
    assert.equal(await principalOf(loginOf('alice')), 'User:alice');
  });

  const brief = { 'connections.max.reauth.ms': '2000', 'sasl.server.max.receive.size': '1000' };
  story(
    'serves in order what is sent behind a login or a renewal, until the session ends',
    ['SASL_PLAINTEXT', brief],
    async (cluster) => {
      await cluster.start(2);
      await cluster.createTopic('t', [[1, 2]]);
      await cluster.sim.advance(500);
      const peer = await stranger(cluster);
      const outcomes = async (...frames: Buffer[]) => {
        peer.send(...frames);
        const seen = [];
        for (const frame of frames) {
          const answer = await peer.next();
          if (answer === undefined) seen.push('closed');
          else if (frame === produce)
            seen.push(
              responseIn(answer, Produce.response, 9).responses[0]?.partitionResponses[0]?.baseOffset,
            );
        }
        return seen;
      };
      assert.deepEqual(await outcomes(handshake, token, produce, produce), [0, 1]);
      await cluster.sim.advance(1500);
      assert.deepEqual(await outcomes(produce, produce, handshake, token, produce), [2, 3, 4]);
      await cluster.sim.advance(1500);
      assert.deepEqual(await outcomes(produce), [5]);
      await cluster.sim.advance(1000);
      assert.deepEqual(await outcomes(produce, produce), ['closed', 'closed']);
    },
  );

  story('reads the JAAS file of its system properties', ['SASL_PLAINTEXT'], async (cluster) => {
    await cluster.startZooKeeper();
    const { env } = cluster.host(1);
    const entry = (user: string) => `{ ${PLAIN_MODULE} required user_${user}="secret-of-${user}"; };`;
    const path = new Pki(env).write(
      '/jaas.conf',
      `KafkaServer ${entry('alice')}\nb.KafkaServer ${entry('bob')}`,
    );
    const given = Object.entries({
      'zookeeper.connect': 'zk:2181',
      listeners: 'PLAINTEXT://broker-1:1,A://broker-1:2,B://broker-1:3',
      'listener.security.protocol.map': 'PLAINTEXT:PLAINTEXT,A:SASL_PLAINTEXT,B:SASL_PLAINTEXT',
      'sasl.enabled.mechanisms': 'PLAIN',
    }).map(([key, value]) => ({ key, value, where: 'the test' }));
    const systemProperties = new Map([['java.security.auth.login.config', path]]);
    await startBroker(env, loadBrokerConfig(given).config, { systemProperties });
    await cluster.dial(1, loginOf('alice'), 2);
    await cluster.dial(1, loginOf('bob'), 3);
    await assert.rejects(cluster.dial(1, loginOf('alice'), 3), { code: 'SASL_AUTHENTICATION_FAILED' });
  });

  story(
    'is added at run time, with a password that ZooKeeper has encoded',
    ['SASL_PLAINTEXT'],
    async (cluster) => {
      const userOf = await watched(cluster);
      const key = 'listener.name.late.plain.sasl.jaas.config';
      const listener = {
        listeners: 'PLAINTEXT://broker-1:9092,SECURED://broker-1:9093,LATE://broker-1:9094',
        'listener.security.protocol.map': 'PLAINTEXT:PLAINTEXT,SECURED:SASL_PLAINTEXT,LATE:SASL_PLAINTEXT',
        'listener.name.late.sasl.enabled.mechanisms': 'PLAIN',
      };
      const whole = { ...listener, [key]: `${PLAIN_MODULE} required user_bob="${PASSWORDS.bob}";` };
      const restart = async (settings: Readonly<Record<string, string>>) => {
        await cluster.stop(1);
        await cluster.startBroker(1, settings);
      };
      assert.match((await alter(cluster, whole)) ?? '', /^Password encoder secret not configured/);
      await restart({ 'password.encoder.secret': 'secret-of-old' });
      assert.match((await alter(cluster, listener)) ?? '', /set listener.name.late.plain.sasl.jaas.config/);
      assert.equal(await alter(cluster, whole), null);
      assert.equal(await userOf(loginOf('bob'), 9094), 'User:bob');
      const resources = [{ resourceType: 4, resourceName: '1', configurationKeys: null }];
      const described = await cluster.ask(1, pairs.DescribeConfigs, 4, {
        resources,
        includeSynonyms: true,
        includeDocumentation: false,
      });
      const stored = (await (await cluster.zookeeper()).getData('/config/brokers/1')).data;
      assert.match(String(stored), /encryptedPassword/);
      assert.doesNotMatch(JSON.stringify(described) + stored, /secret-of/);
      assert.ok(described.results[0]?.configs.find(({ name }) => name === key)?.isSensitive);
      await restart({
        'password.encoder.secret': 'secret-of-new',
        'password.encoder.old.secret': 'secret-of-old',
      });
      await restart({ 'password.encoder.secret': 'secret-of-new' });
      assert.equal(await userOf(loginOf('bob'), 9094), 'User:bob');
      await assert.rejects(restart({ 'password.encoder.secret': 'secret-of-old' }), {
        name: 'ConfigError',
        message: /cannot be decoded: start the broker with the password.encoder.secret/,
      });
    },
  );

  story(
    'does not fall back to the users of the file when its dynamic entry cannot be decoded',
    ['SASL_PLAINTEXT', { 'password.encoder.secret': 'secret-of-old' }],
    async (cluster) => {
      await cluster.start(1);
      const key = `${OWN}.plain.sasl.jaas.config`;
      const entry = `${PLAIN_MODULE} required username="bob" password="${PASSWORDS.bob}" user_bob="${PASSWORDS.bob}";`;
      assert.equal(await alter(cluster, { [key]: entry }), null);
      await cluster.stop(1);
      await assert.rejects(cluster.startBroker(1, { 'password.encoder.secret': 'secret-of-new' }), {
        name: 'ConfigError',
        key,
      });
    },
  );
});

describe('a broker that cannot reach another', () => {
  story('says so without a stack trace', ['SASL_PLAINTEXT'], async (cluster) => {
    await cluster.start(2);
    const controller = await cluster.controllerId();
    cluster.kill(controller);
    await cluster.stop(3 - controller);
    const lines = logged(cluster, /did not respond to the controlled shutdown/);
    assert.ok(lines.length > 0);
    for (const { fields } of lines) assert.equal(typeof fields.error, 'string');
  });
});

describe("a user's credentials in ZooKeeper", () => {
  story(
    'is damaged for that user alone, and mended by a new credential',
    ['SASL_PLAINTEXT'],
    async (cluster) => {
      await cluster.startZooKeeper();
      await cluster.storeUsers('alice', 'bob');
      await cluster.startBroker(1);
      await cluster.controllerId();
      await (await cluster.zookeeper()).setData('/config/users/alice', Buffer.from('{"config'));
      const described = async () => {
        const { results } = await cluster.ask(1, pairs.DescribeUserScramCredentials, 0, { users: null });
        return ['alice', 'bob'].map((name) => results.find(({ user }) => user === name)?.errorCode);
      };
      assert.deepEqual(await described(), [-1, 0]);
      const quotas = await cluster.ask(1, pairs.DescribeClientQuotas, 1, { components: [], strict: false });
      assert.deepEqual([quotas.errorCode, quotas.entries], [0, []]);
      const [salt, saltedPassword] = [Buffer.from('salt'), Buffer.alloc(32, 1)];
      const upsertions = [{ name: 'alice', mechanism: 1, iterations: 4096, salt, saltedPassword }];
      const { results } = await cluster.ask(1, pairs.AlterUserScramCredentials, 0, {
        deletions: [],
        upsertions,
      });
      assert.equal(results[0]?.errorCode, 0);
      assert.deepEqual(await described(), [0, 0]);
    },
  );
});

describe('unauthenticated connections', () => {
  const bounds = { 'streamkeeper.login.max.connections': '40', 'streamkeeper.login.timeout.ms': '3000' };
  story('make way for each other, and are closed in time', ['SASL_PLAINTEXT', bounds], async (cluster) => {
    const userOf = await watched(cluster);
    const member = await cluster.dial(1, loginOf('bob'));
    const slow = await stranger(cluster);
    const flood = await Promise.all(Array.from({ length: 100 }, () => stranger(cluster, 'flood')));
    const open = () => flood.filter(({ isClosed }) => !isClosed);
    await cluster.sim.advance(100);
    assert.deepEqual([open().length, slow.isClosed], [39, false]);
    assert.equal(await userOf(loginOf('alice')), 'User:alice');
    const half = Buffer.alloc(500_000);
    half.writeInt32BE(524_288);
    for (const peer of open()) peer.send(half);
    await cluster.sim.advance(1000);
    assert.deepEqual([open().length, slow.isClosed], [Math.floor(2 ** 24 / half.length), false]);
    slow.send(handshake);
    await cluster.sim.advance(2000);
    assert.deepEqual([open().length, slow.isClosed, member.isOpen], [0, true, true]);
    assert.equal(logged(cluster, /to admit a new one/).length, 10);
  });

  story(
    'at the inter-broker listener close nobody who is served',
    ['SASL_PLAINTEXT', { 'max.connections': '1' }],
    async (cluster) => {
      await cluster.start(1);
      const served = await cluster.dial(1, {}, 9092);
      await stranger(cluster);
      await assert.rejects(cluster.dial(1, { login: plainLogin({ username: 'bob', password: 'no' }) }));
      assert.ok(served.isOpen);
      await cluster.dial(1, loginOf('broker'));
      await cluster.sim.advance(100);
      assert.ok(!served.isOpen);
    },
  );
});

describe('brokers', () => {
  const settings = {
    'sasl.mechanism.inter.broker.protocol': 'SCRAM-SHA-256',
    'connections.max.reauth.ms': '2000',
    'listener.security.protocol.map': 'PLAINTEXT:PLAINTEXT,SECURED:SASL_SSL,CONTROL:SSL',
    'control.plane.listener.name': 'CONTROL',
    'listener.name.control.ssl.client.auth': 'required',
  };
  story(
    'reach each other as their listeners ask, and renew their sessions',
    ['SASL_SSL', settings],
    async (cluster) => {
      const seen = new Set<string>();
      cluster.interceptors.push((_request, { apiKey, connection: { listenerName, principal } }, next) => {
        if (apiKey !== ApiKey.Metadata && apiKey !== ApiKey.CreateTopics)
          seen.add(`${listenerName} ${principal}`);
        return next();
      });
      await cluster.startZooKeeper();
      await cluster.storeUsers('broker');
      const start = (id: number) =>
        cluster.startBroker(id, {
          listeners: `PLAINTEXT://broker-${id}:9092,SECURED://broker-${id}:9093,CONTROL://broker-${id}:9094`,
        });
      await start(1);
      await start(2);
      await cluster.createTopic('t', [[2, 1]]);
      await cluster.sim.advance(5000);
      await cluster.stop(2);
      assert.equal((await cluster.partitions('t'))[0]?.leader, 1);
      await start(2);
      await cluster.until(
        'both are in sync',
        async () => (await cluster.partitions('t'))[0]?.isr.length === 2,
      );
      assert.deepEqual([...seen].sort(), ['CONTROL User:CN=broker-1', 'SECURED User:broker']);
      assert.deepEqual(logged(cluster, /did not re-authenticate|authentication failed|refused a login/), []);
    },
  );

  story(
    'say what to do when one does not take the other',
    ['SASL_PLAINTEXT', { 'sasl.mechanism.inter.broker.protocol': 'SCRAM-SHA-256' }],
    async (cluster) => {
      await cluster.start(1);
      void cluster.startBroker(2);
      await cluster.sim.advance(1000);
      assert.ok(
        logged(
          cluster,
          /inter-broker authentication failed.*create SCRAM users with kafka-configs --zookeeper/,
        ).length > 0,
      );
    },
  );

  story('do not start with what cannot work', ['SASL_SSL'], async (cluster) => {
    await cluster.startZooKeeper();
    const foreign = new Pki(cluster.host(1).env).writeTrustStore('/foreign.pem');
    for (const [wrong, message] of [
      [
        { 'sasl.enabled.mechanisms': 'GSSAPI' },
        /GSSAPI .*set sasl.enabled.mechanisms to one or more of PLAIN/,
      ],
      [{ 'sasl.mechanism.inter.broker.protocol': 'GSSAPI' }, /must be included in sasl.enabled.mechanisms/],
      [{ [`${OWN}.ssl.client.auth`]: 'yes' }, /yes for configuration listener.name.secured.ssl.client.auth/],
      [{ 'ssl.keystore.location': '' }, /uses TLS but has no key/],
      [{ 'ssl.truststore.location': foreign }, /brokers with its settings cannot connect to each other/],
      [{ 'config.providers': 'env', 'ssl.key.password': `$\{env:KEY}` }, /key.password: cannot resolve/],
      [
        { 'config.providers': 'env', 'delegation.token.secret.key': `$\{env:KEY}` },
        /secret.key: cannot resolve/,
      ],
      [
        { 'config.providers': 'env', 'password.encoder.secret': `$\{env:KEY}` },
        /encoder.secret: cannot resolve/,
      ],
    ] as const) {
      await assert.rejects(cluster.startBroker(1, wrong), { name: 'ConfigError', message });
    }
    const stored = JSON.stringify({ version: 1, config: { 'principal.builder.class': 'our.Builder' } });
    await (await cluster.zookeeper()).create('/config/brokers/1', Buffer.from(stored));
    await assert.rejects(
      cluster.startBroker(1),
      /config\/brokers: principal.builder.class names our.Builder/,
    );
  });
});
