import { strict as assert } from 'node:assert';
import { createPrivateKey, X509Certificate } from 'node:crypto';
import { describe, test } from 'node:test';
import { ConfigError } from '../../../../src/base/config-keys/config-error.ts';
import { MemoryDisk } from '../../../../src/env/memory/memory-disk.ts';
import type { TlsSettings } from '../../../../src/env/tls.ts';
import { alternativeNamesOf, subjectOf } from '../../../../src/security/tls/certificate-names.ts';
import { Der, integer, sequence } from '../../../../src/security/tls/der.ts';
import { kafkaTlsSettings } from '../../../../src/security/tls/kafka-settings.ts';
import { makeAuthority, makeCertificate } from '../../../../src/security/tls/make-certificates.ts';
import { zooKeeperTlsSettings } from '../../../../src/security/tls/zookeeper-settings.ts';
import { SeededNumbers } from '../../../fuzz/fuzz-target.ts';
import { goldenStore, javaResults } from '../../../support/security/golden-stores.ts';
import { derOf, Pki, STORE_PASSWORD } from '../../../support/security/pki.ts';

type Values = Record<string, string | undefined>;

const NOW_MS = Date.UTC(2030, 0);
const clock = { nowMs: () => NOW_MS, monotonicMs: () => 0 };
const randomOf = (seed: number) => Object.assign(new SeededNumbers(seed), { float: () => 0 });
const env = { clock, random: randomOf(1), disk: new MemoryDisk(clock) };
const pki = new Pki(env);
const java = javaResults();

const golden = (name: string): string => pki.write(`/${name}`, goldenStore(name));
const text = (...names: string[]): string => names.map(goldenStore).join('');
const subjects = (pems: readonly string[] = []): string[] =>
  pems.map((pem) => subjectOf(new X509Certificate(pem).raw));
const kafka = (values: Values, side: 'server' | 'client' = 'server'): Promise<TlsSettings> =>
  kafkaTlsSettings(env, (name) => values[name], { side });
const zooKeeper = (values: Values): Promise<TlsSettings> =>
  zooKeeperTlsSettings(env, (name) => values[name], { side: 'server', prefix: 'ssl.' });

const keyStore = (location: string, password?: string, type?: string): Values => ({
  'ssl.keystore.location': location,
  'ssl.keystore.password': password,
  'ssl.keystore.type': type,
});
const trustStore = (location: string, password?: string, type?: string): Values => ({
  'ssl.truststore.location': location,
  'ssl.truststore.password': password,
  'ssl.truststore.type': type,
});
const inline = (key: string, chain: string, password?: string): Values => ({
  'ssl.keystore.type': 'PEM',
  'ssl.keystore.key': key,
  'ssl.keystore.certificate.chain': chain,
  'ssl.key.password': password,
});

async function assertRefused(settings: Promise<TlsSettings>, key: string, message: RegExp): Promise<void> {
  await assert.rejects(settings, (error) => {
    assert(error instanceof ConfigError, String(error));
    assert.match(error.message, message);
    assert.equal(error.key, key);
    assert.doesNotMatch(error.message, /secret|[A-Za-z0-9+/]{40}/);
    return true;
  });
}

describe('stores of keytool and openssl', () => {
  for (const { file, password, keyPassword, manager, chain } of java.keys) {
    test(`${file} has the key that Java's ${manager} takes`, async () => {
      const more = { 'ssl.key.password': keyPassword, 'ssl.keymanager.algorithm': manager };
      const { identity } = await kafka({ ...keyStore(golden(file), password), ...more });
      assert(identity !== undefined);
      assert.deepEqual(subjects(identity.chain), chain);
      assert(new X509Certificate(derOf(identity)).checkPrivateKey(createPrivateKey(identity.key)));
    });
  }

  for (const { file, password, trusted } of java.trust) {
    test(`${file} has what Java trusts, ${password ? 'with' : 'without'} password`, async () => {
      const settings = await kafka(trustStore(golden(file), password, 'PKCS12'));
      assert.deepEqual(subjects(settings.trusted).sort(), trusted);
    });
  }

  test('what openssl writes and Java does not read opens too', async () => {
    const passwords = { 'empty-password': '', umlauts: 'gehéim€', plain: STORE_PASSWORD };
    for (const [name, password] of Object.entries(passwords)) {
      const { identity } = await kafka(keyStore(golden(`openssl-${name}.p12`), password));
      assert.equal(identity?.key, text('ec.key'));
    }
    const { trusted } = await kafka(trustStore(golden('openssl-no-keys.p12'), STORE_PASSWORD));
    assert.deepEqual(subjects(trusted), ['CN=root', 'CN=middle']);
  });

  for (const file of ['ed25519', 'ec-pbes2', 'ec-des', 'ec-sec1', 'ec-sec1-aes', 'rsa-3des', 'rsa-pkcs1']) {
    test(`${file}.key opens inline, and from files as Windows saves them`, async () => {
      const [kind] = file.split('-');
      const [key, chain] = [text(`${file}.key`), text(`${kind}.crt`, 'middle.crt')];
      const windows = `\ufeff${chain}Bag Attributes\n${key}`.replaceAll('\n', '\r\n');
      for (const values of [
        ...[' ', ''].map((gap) => inline(key.replaceAll('\n', gap), chain.replaceAll('\n', gap))),
        keyStore(pki.write('/8.pem', windows), undefined, 'PEM'),
        keyStore(pki.write('/16.pem', Buffer.from(windows, 'utf16le')), undefined, 'PEM'),
      ]) {
        const { identity } = await kafka({ ...values, 'ssl.key.password': 'key-secret' });
        assert.deepEqual(identity, {
          key: text(`${kind}.key`),
          chain: [text(`${kind}.crt`), text('middle.crt')],
        });
      }
    });
  }
});

describe("Kafka's settings", () => {
  const [key, chain] = [text('ec.key'), text('ec.crt')];
  const [p12, jks, pem] = [golden('openssl3-ec.p12'), golden('keytool.jks'), golden('ec.crt')];
  const pfx = Der.parse(goldenStore('ours.p12'));
  const endlessMac = sequence(pfx.at(2).at(0).bytes, pfx.at(2).at(1).bytes, integer(2_000_000_000));
  const endless = pki.write('/endless.p12', sequence(pfx.at(0).bytes, pfx.at(1).bytes, endlessMac));
  const altered = goldenStore('keytool-trust.jks').fill('x', 18, 19);
  const refusals: [values: Values, key: string, message: RegExp][] = [
    [keyStore(p12, 'wrong-secret'), 'keystore.password', /names \/openssl3-ec.p12, which does not open/],
    [keyStore(jks, 'wrong-secret'), 'keystore.password', /does not open with this password/],
    [keyStore(jks, STORE_PASSWORD), 'key.password', /private key that does not open/],
    [
      { ...keyStore(p12, STORE_PASSWORD), 'ssl.key.password': 'x' },
      'key.password',
      /private key that does not/,
    ],
    [keyStore(p12), 'keystore.location', /set ssl.keystore.password too/],
    [keyStore('', 'a-secret'), 'keystore.password', /ssl.keystore.location is not/],
    [keyStore('C:kafkakey.p12', 'x'), 'keystore.location', /write \/ or \\\\ for each \\ /],
    [keyStore('/none', 'x'), 'keystore.location', /\/none, which does not exist/],
    [keyStore('/', 'x'), 'keystore.location', /is not a file/],
    [keyStore(pki.write('/empty', ''), 'x'), 'keystore.location', /neither JKS nor PKCS12/],
    [keyStore(pki.write('/huge', Buffer.alloc(5 << 20)), 'x'), 'keystore.location', /more than \d+ bytes/],
    [keyStore(pki.write('/cut', pfx.bytes.subarray(0, 500)), 'x'), 'keystore.location', /is damaged/],
    [keyStore(endless, 'x'), 'keystore.location', /hash iterations/],
    [keyStore(golden('keytool.jceks'), 'x'), 'keystore.location', /is JCEKS/],
    [keyStore(golden('keytool-trust.jks'), STORE_PASSWORD), 'keystore.location', /no private key/],
    [keyStore(p12, 'x', 'BCFKS'), 'keystore.type', /BCFKS, which is not supported/],
    [keyStore('NONE', 'x', 'PKCS11'), 'keystore.type', /PKCS11, which is not supported/],
    [keyStore(p12, undefined, 'PEM'), 'keystore.type', /is not PEM/],
    [keyStore(pem, 'a-secret', 'PEM'), 'keystore.password', /cannot be used with PEM/],
    [keyStore(pem, undefined, 'PEM'), 'keystore.location', /no private key/],
    [inline(key, ''), 'keystore.key', /chain is not/],
    [inline('', chain), 'keystore.certificate.chain', /key is not/],
    [inline(key + key, chain), 'keystore.key', /2 private keys/],
    [inline(key.slice(0, 100), chain), 'keystore.key', /END line is missing/],
    [inline(key, text('middle.crt', 'ec.crt')), 'keystore.certificate.chain', /put that one first/],
    [inline(text('ec-pbes2.key'), chain), 'key.password', /no password is given/],
    [inline(text('ec-sec1-aes.key'), chain, 'wrong-secret'), 'key.password', /does not open/],
    [{ ...inline(key, chain), 'ssl.keystore.type': 'JKS' }, 'keystore.key', /set ssl.keystore.type to PEM/],
    [{ ...inline(key, chain), 'ssl.keystore.location': pem }, 'keystore.key', /both set/],
    [trustStore(pem), 'truststore.type', /is PEM/],
    [trustStore(''), 'truststore.location', /is empty/],
    [{ 'ssl.truststore.certificates': '' }, 'truststore.certificates', /is empty/],
    [trustStore(golden('keytool8-trust.p12')), 'truststore.password', /no password is given/],
    [trustStore(pki.write('/altered', altered), STORE_PASSWORD), 'truststore.password', /or is damaged/],
    [trustStore(pki.writeTrustStore('/nobody.p12', [])), 'truststore.location', /no trusted certificate/],
    [trustStore(golden('ec.key'), undefined, 'PEM'), 'truststore.location', /no certificate/],
    [{ 'ssl.protocol': 'TLSv2' }, 'protocol', /is not a known protocol/],
    [
      { 'ssl.enabled.protocols': 'TLSv1.2,TLS' },
      'enabled.protocols',
      /has TLS, which is not a known protocol/,
    ],
    [{ 'ssl.enabled.protocols': 'TLSv1.1' }, 'enabled.protocols', /unsafe/],
    [{ 'ssl.engine.factory.class': 'org.example.Mine' }, 'engine.factory.class', /not supported/],
  ];
  for (const [values, name, message] of refusals) {
    test(`ssl.${name}: ${message.source}`, () => assertRefused(kafka(values), `ssl.${name}`, message));
  }

  test("without stores there is no identity, and Node's CAs are trusted", async () => {
    const none = { identity: undefined, trusted: undefined, ciphers: undefined };
    assert.deepEqual(await kafka({}), { versions: ['TLSv1.2', 'TLSv1.3'], ...none });
  });

  test('ssl.protocol limits only a client that has no ciphers of its own', async () => {
    const values = { 'ssl.protocol': 'TLSv1.2', 'ssl.enabled.protocols': 'TLSv1.3, TLSv1.2,TLSv1' };
    assert.deepEqual((await kafka(values, 'client')).versions, ['TLSv1.2']);
    assert.deepEqual((await kafka(values, 'server')).versions, ['TLSv1.2', 'TLSv1.3']);
    const { versions, ciphers } = await kafka({ 'ssl.cipher.suites': 'A, B', ...values }, 'client');
    assert.deepEqual({ versions, ciphers }, { versions: ['TLSv1.2', 'TLSv1.3'], ciphers: ['A', 'B'] });
  });
});

describe("ZooKeeper's settings", () => {
  test('the type follows the file extension, and a password file takes precedence over the password', async () => {
    const { identity, trusted, versions } = await zooKeeper({
      'ssl.keyStore.location': pki.write('/zk.pem', text('ec-pbes2.key', 'ec.crt')),
      'ssl.keyStore.password': 'wrong',
      'ssl.keyStore.passwordPath': pki.write('/password', 'key-secret\r\n'),
      'ssl.trustStore.location': golden('keytool-trust.jks'),
      'ssl.protocol': 'TLSv1.2',
    });
    assert.deepEqual([identity?.key, trusted?.length, versions], [text('ec.key'), 2, ['TLSv1.2']]);
  });

  test("a broker's property names have the same effect", async () => {
    const values: Values = {
      'zookeeper.ssl.truststore.location': pki.writeTrustStore('/zk.p12'),
      'zookeeper.ssl.protocol': 'TLSv1.2',
      'zookeeper.ssl.enabled.protocols': 'TLSv1.3',
      'zookeeper.ssl.cipher.suites': 'A',
    };
    const options = { side: 'client', prefix: 'zookeeper.ssl.', spelling: 'kafka' } as const;
    const trustStore = 'zookeeper.ssl.truststore.location=/zk.p12';
    const expected = {
      identity: undefined,
      trusted: pki.trusted,
      trustStore,
      versions: ['TLSv1.3'],
      ciphers: ['A'],
    };
    assert.deepEqual(await zooKeeperTlsSettings(env, (name) => values[name], options), expected);
  });

  test('unsupported settings are rejected by name', async () => {
    await assertRefused(
      zooKeeper({ 'ssl.keyStore.location': '/a.key' }),
      'ssl.keyStore.type',
      /ends in none/,
    );
    await assertRefused(zooKeeper({ 'ssl.keyStore.location': '/a.bcfks' }), 'ssl.keyStore.type', /BCFKS/);
    await assertRefused(zooKeeper({ 'ssl.ocsp': 'true' }), 'ssl.ocsp', /revocation/);
    const onlyKey = { 'ssl.trustStore.location': golden('keytool.jks') };
    await assertRefused(zooKeeper(onlyKey), 'ssl.trustStore.location', /no trusted certificate/);
  });
});

describe('certificates of our own', () => {
  test('come back from every form in which they are written', async () => {
    const server = pki.server();
    for (const settings of [
      await kafka(pki.kafkaProperties('/own', server)),
      await kafka(pki.kafkaProperties('/own', server, 'PEM')),
      await kafka({
        ...pki.inlineProperties(server),
        'ssl.keystore.certificate.chain': server.chain.join('').replaceAll('\n', ' '),
      }),
      await zooKeeper(pki.zooKeeperProperties('/own', server)),
    ]) {
      assert.deepEqual([settings.identity, settings.trusted], [server, pki.trusted]);
    }
  });

  test('have the names, times and uses asked for, and the signature of their issuer', () => {
    const middle = makeAuthority(env, { subject: 'CN=middle' }, pki.authority);
    const subject = 'CN=Zoë,O=Example\\, Inc.,C=DE';
    const identity = makeCertificate(
      env,
      { subject, hosts: ['a.example', '1::2'], uses: ['server'] },
      middle,
    );
    const [own, issuer] = [new X509Certificate(derOf(identity)), new X509Certificate(derOf(middle))];
    assert.deepEqual(subjects(identity.chain), [subject, 'CN=middle', 'CN=Test CA']);
    assert.deepEqual(
      alternativeNamesOf(own.raw).map(({ value }) => value),
      ['a.example', '1:0:0:0:0:0:0:2'],
    );
    assert.deepEqual([own.ca, issuer.ca, own.keyUsage], [false, true, ['1.3.6.1.5.5.7.3.1']]);
    assert.equal(Date.parse(own.validFrom), NOW_MS - 3_600_000);
    assert(own.checkIssued(issuer) && own.verify(issuer.publicKey));
  });

  test('have their keys from the randomness of the environment', () => {
    const keyOf = (seed: number) => makeAuthority({ clock, random: randomOf(seed) }, { subject: 'CN=a' }).key;
    assert.equal(keyOf(7), keyOf(7));
    assert.notEqual(keyOf(7), keyOf(8));
  });

  test('are not created for an invalid name', () => {
    assert.throws(() => pki.client('alice'), /alice is not a valid subject/);
    for (const host of ['', 'a b', '1.2.3.999', ':::'])
      assert.throws(() => pki.server([host]), /neither a host name/);
  });
});
