import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { inspect } from 'node:util';
import { parseAdminConfig } from '../../../../../src/clients/kafka/config/admin-config.ts';
import { parseConsumerConfig } from '../../../../../src/clients/kafka/config/consumer-config.ts';
import { parseProducerConfig } from '../../../../../src/clients/kafka/config/producer-config.ts';
import { securityConfigOf } from '../../../../../src/clients/kafka/config/security-properties.ts';
import { securitySource } from '../../../../../src/clients/kafka/security/security-source.ts';
import { Simulation } from '../../../../../src/env/sim/simulation.ts';
import type { TlsSettings } from '../../../../../src/env/tls.ts';
import { importStoreReaders } from '../../../../../src/security/tls/store-settings.ts';
import { ALICE, PLAIN_LOGIN } from '../../../../support/security/client-bed.ts';
import { Pki } from '../../../../support/security/pki.ts';

const SERVERS = { 'bootstrap.servers': 'broker:9092' };
const JAAS = `${PLAIN_LOGIN} username="alice" password="hush";`;

function newEnv() {
  const warnings: string[] = [];
  const { env } = new Simulation({ seed: 1 }).host('client');
  return { warnings, env: { ...env, log: { ...env.log, warn: (text: string) => void warnings.push(text) } } };
}

const optionsOf = (properties: Record<string, string>) =>
  parseAdminConfig({ ...SERVERS, ...properties }).options;
const sasl = (more: Record<string, string>) => optionsOf({ 'security.protocol': 'SASL_PLAINTEXT', ...more });
const ssl = (more: Record<string, string>) => optionsOf({ 'security.protocol': 'ssl', ...more });

describe('the security of a client', () => {
  for (const [properties, expected] of [
    [
      { 'sasl.jaas.config': JAAS },
      /the client does not authenticate .*: sasl.jaas.config. Set it to SASL_PLAINTEXT/,
    ],
    [
      { 'sasl.password': 'hush', 'ssl.ca.location': 'ca' },
      /nothing is encrypted.*SASL_SSL.\n.*the client does not authenticate/,
    ],
    [
      { 'security.protocol': 'SASL_PLAINTEXT', 'ssl.truststore.location': 'a' },
      /nothing is encrypted.*SASL_SSL/,
    ],
    [{ 'security.protocol': 'SSL', 'ssl.truststore.loction': 'a' }, /not known.*ssl.truststore.loction/],
    [{ 'ssl.endpoint.identification.algorithm': '' }, /^$/],
  ] as const) {
    it(`says what is not used of ${Object.keys(properties)}`, () => {
      const warnings = parseAdminConfig({ ...SERVERS, ...properties }).notes.filter(
        ({ level }) => level === 'warn',
      );
      assert.match(warnings.map(({ text }) => text).join('\n'), expected);
    });
  }

  it('warns of a plaintext password, unless that is intended', () => {
    const { env, warnings } = newEnv();
    securitySource(env, { sasl: ALICE, ssl: false });
    securitySource(env, { sasl: { ...ALICE, mechanism: 'scram-sha-512' } });
    assert.deepEqual(warnings, []);
    securitySource(env, { sasl: ALICE });
    assert.match(warnings.join(), /secret of PLAIN in the clear/);
  });

  for (const [what, options, message] of [
    ['a path for a certificate', () => ({ ssl: { ca: '/etc/ca.pem' } }), /ssl.ca is not PEM/],
    ['a text for ssl', () => ({ ssl: 'false' }), /ssl is a string/],
    [
      'a password that is not there',
      () => ({ sasl: { ...ALICE, password: undefined } }),
      /sasl.password is undefined/,
    ],
    ['Kerberos', () => ({ sasl: { mechanism: 'gssapi' } }), /gssapi, which is not supported/],
    ['no mechanism', () => sasl({ 'sasl.jaas.config': JAAS }), /GSSAPI \(Kerberos\), the default/],
    ['no login', () => sasl({ 'sasl.mechanism': 'PLAIN' }), /Could not find a 'KafkaClient' entry/],
    [
      'half a login',
      () => sasl({ 'sasl.mechanisms': 'PLAIN', 'sasl.username': 'a' }),
      /sasl.password is not set/,
    ],
    ['two mechanisms', () => sasl({ 'sasl.mechanisms': 'PLAIN', 'sasl.mechanism': 'OAUTHBEARER' }), /differ/],
    [
      'a store that is not there',
      () => ssl({ 'ssl.ca.location': '/ca' }),
      /ssl.ca.location names \/ca, which does not/,
    ],
    [
      'an unknown check of names',
      () => ssl({ 'ssl.endpoint.identification.algorithm': 'false' }),
      /use https/,
    ],
    ['TLS that is both on and off', () => ({ ...ssl({}), ssl: false }), /ssl is false/],
    ['options that went through JSON', () => JSON.parse(JSON.stringify(ssl({}))), /securityConfig is empty/],
  ] as const) {
    it(`refuses ${what}`, async () => {
      const sim = new Simulation({ seed: 1 });
      const made = sim.run(() => securitySource(sim.host('client').env, options() as object)?.get());
      await assert.rejects(made, { message });
    });
  }

  it('hides the secrets of a configuration, but returns them on request', () => {
    const secrets = {
      'sasl.jaas.config': JAAS,
      'ssl.key.password': 'hush',
      'sasl.password': 'hush',
      'ssl.keystore.key': 'hush',
    };
    for (const parse of [parseAdminConfig, parseConsumerConfig, parseProducerConfig]) {
      const config = parse({
        ...SERVERS,
        ...secrets,
        'security.protocol': 'SASL_SSL',
        'sasl.mechanism': 'PLAIN',
      });
      assert.doesNotMatch(
        inspect(config, { depth: null, showHidden: true }) + JSON.stringify(config),
        /hush/,
      );
      assert.deepEqual([config.values.sslKeyPassword, config.given.get('sasl.password')], ['hush', 'hush']);
    }
  });
});

describe("a client's TLS files", () => {
  const KEYS = {
    'security.protocol': 'SSL',
    'ssl.ca.location': 'probe',
    'ssl.certificate.location': '/cert.pem',
    'ssl.key.location': '/key.pem',
  };
  const JVM = { 'javax.net.ssl.trustStore': '/ca.pem', 'javax.net.ssl.trustStoreType': 'PEM' };

  it('may be empty or expired at the start, but a reload accepts only valid ones', async () => {
    await importStoreReaders();
    for (const start of ['empty', 'expired']) {
      const sim = new Simulation({ seed: 1 });
      const { env } = sim.host('client');
      const pki = new Pki(env);
      const warnings: string[] = [];
      const loaded: [number | undefined, boolean][] = [];
      const context = ({ trusted, identity }: TlsSettings) => {
        loaded.push([trusted?.length, identity !== undefined]);
        return { connect() {} };
      };
      const write = async ({ key, chain }: { key: string; chain: readonly string[] }) => {
        await sim.advance(10);
        pki.write('/key.pem', key);
        pki.write('/cert.pem', chain.join(''));
      };
      await sim.run(async () => {
        const [empty, expired] = [{ key: '', chain: [] }, pki.expired()];
        pki.writeTrustStore('/ca.pem');
        await write(start === 'empty' ? empty : expired);
        const config = securityConfigOf(new Map(Object.entries(KEYS)), new Map(Object.entries(JVM)));
        const waitLog = { warn: (text: string) => void warnings.push(text) };
        const tls = await config?.tls?.({ ...env, waitLog, tls: { context } as never });
        for (const identity of [pki.client(), empty, expired]) {
          await write(identity);
          await tls?.context.connect({} as never, { host: 'broker', verifies: 'host', timeoutMs: 1000 });
        }
      });
      assert.deepEqual(loaded, [
        [1, start === 'expired'],
        [1, true],
      ]);
      assert.match(
        warnings[0] ?? '',
        /\(\/cert.pem, \/key.pem, \/ca.pem\): .*ssl.certificate.location is empty/,
      );
      assert.match(warnings[1] ?? '', /expired/);
    }
  });

  it('are not needed for an inline CA', async () => {
    await importStoreReaders();
    const sim = new Simulation({ seed: 1 });
    const { env } = sim.host('client');
    const keys = { 'security.protocol': 'SSL', 'ssl.ca.pem': new Pki(env).trusted.join('') };
    const config = securityConfigOf(new Map(Object.entries(keys)), new Map());
    const counts: unknown[] = [];
    const context = ({ trusted }: TlsSettings) => counts.push(trusted?.length);
    await sim.run(() => config?.tls?.({ ...env, tls: { context } as never }));
    assert.deepEqual(counts, [1]);
  });
});
