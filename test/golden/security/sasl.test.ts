import { strict as assert } from 'node:assert';
import { sep } from 'node:path';
import { test } from 'node:test';
import { pathToFileURL } from 'node:url';
import { ConfigError } from '../../../src/base/config-keys/config-error.ts';
import type { SaslServer } from '../../../src/security/sasl/common/exchange.ts';
import {
  digestLogin,
  digestServer,
  ZOOKEEPER_CLIENT_PORT,
  ZOOKEEPER_QUORUM,
} from '../../../src/security/sasl/digest-md5.ts';
import { type JaasEntry, parseJaasConfig, parseJaasFile } from '../../../src/security/sasl/jaas/parse.ts';
import { scramLogin, scramServer } from '../../../src/security/sasl/scram.ts';
import {
  credentialOf,
  parseCredential,
  SCRAM,
  saltPassword,
  scramMechanism,
} from '../../../src/security/sasl/scram-credential.ts';
import { replaceFile } from '../../../src/storage/replace-file.ts';
import { memoryEnv } from '../../support/memory-env.ts';
import { converse, listenerWith, saslGolden, withJwks } from '../../support/security/sasl.ts';

const golden = saslGolden();
const env = { ...memoryEnv(), clock: { nowMs: () => golden.nowMs, monotonicMs: () => 0 } };
const found = (pattern: RegExp, text = ''): string => pattern.exec(text)?.[1] ?? assert.fail(text);

function entriesOr(parse: () => readonly JaasEntry[]) {
  try {
    return parse().map((entry) => ({ ...entry, options: Object.fromEntries(entry.options) }));
  } catch (error) {
    assert.ok(error instanceof ConfigError);
    assert.match(error.message, /line \d+, column \d+: .+: ./);
    assert.doesNotMatch(error.message, /cret|word\.1|user_a/);
    return null;
  }
}

test('sasl.jaas.config is read, or refused, as by Kafka', () => {
  for (const { text, entries } of golden.settings) {
    assert.deepEqual({ text, entries: entriesOr(() => [parseJaasConfig(text)]) }, { text, entries });
  }
});

test('JAAS files are read, or refused, as by the JDK', () => {
  const properties = new Map(Object.entries({ known: 'k', blank: '' }));
  for (const { text, entries } of golden.files) {
    const parsed = entriesOr(() => parseJaasFile(text, 'jaas.conf', properties).get('A') ?? []);
    // The entries were recorded on Linux, where the placeholder for the file separator gives a slash.
    const expected = JSON.parse(JSON.stringify(entries), (_, value) =>
      typeof value === 'string' && /\$\{\/\}/.test(text) ? value.replace('/', sep) : value,
    );
    assert.deepEqual({ text, entries: parsed }, { text, entries: expected });
  }
});

test("with the same nonces both sides of SCRAM say what Kafka's say", () => {
  for (const { said, name, ...login } of golden.scram) {
    const mechanism = scramMechanism(login.mechanism) ?? assert.fail();
    const credential = parseCredential(login.credential) ?? assert.fail();
    const ofClient = found(/,r=(\w+)/, said[0]);
    const ofServer = found(/^r=(\w+)/, said[1]).slice(ofClient.length);
    const lookup = (_: unknown, user: string, isToken: boolean) =>
      user === login.username && isToken === login.isToken ? { credential, owner: 'owner' } : undefined;
    const client = scramLogin(env, mechanism, login, () => ofClient).start();
    assert.ok(!(client instanceof Promise));
    const ours = converse(client, scramServer(env, mechanism, lookup, () => ofServer).start());
    assert.deepEqual([ours.said, ours.identity?.name, ours.identity?.isToken], [said, name, login.isToken]);
  }
});

test('SCRAM-SHA-256 gives the example of RFC 7677', async () => {
  const mechanism = SCRAM['SCRAM-SHA-256'];
  const salt = Buffer.from('W22ZaJ0SNY7soEsUEjb6gQ==', 'base64');
  const credential = credentialOf(mechanism, saltPassword(mechanism, 'pencil', salt, 4096));
  const { said } = converse(
    await scramLogin(
      env,
      mechanism,
      { username: 'user', password: 'pencil' },
      () => 'rOprNGfwEbeRWgbNEkqO',
    ).start(),
    scramServer(
      env,
      mechanism,
      () => ({ credential }),
      () => '%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0',
    ).start(),
  );
  assert.deepEqual(said.slice(2), [
    'c=biws,r=rOprNGfwEbeRWgbNEkqO%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0,p=dHzbZapWIk4jUhN+Ute9ytag9zjfMHgsqmmiz7AndVQ=',
    'v=6rriTRBi23WpRR/wtup+mMhUZUn/dB5nLTJRsjl95G4=',
  ]);
});

test("with the same nonces both sides of DIGEST-MD5 say what the JDK's say", () => {
  for (const { said, realm, username, password } of golden.digest) {
    const service = realm === ZOOKEEPER_QUORUM.realm ? ZOOKEEPER_QUORUM : ZOOKEEPER_CLIENT_PORT;
    const ours = converse(
      digestLogin(env, service, { username, password }, () => found(/cnonce="(.*?)"/, said[2])).start(),
      digestServer(env, service, new Map([[username, password]]), () =>
        found(/nonce="(.*?)"/, said[1]),
      ).start(),
    );
    assert.deepEqual([ours.said, ours.identity?.name], [said, username]);
  }
});

function answerTo(response: string, service = ZOOKEEPER_CLIENT_PORT) {
  const server = digestServer(
    env,
    service,
    new Map(Object.entries({ bob: 'secret', chris: 'secret' })),
    () => 'OA6MG9tEQGm2hh',
  ).start();
  server.step(Buffer.alloc(0));
  const step = server.step(Buffer.from(response));
  return step.kind === 'done' ? `${step.identity.name} ${step.bytes}` : step.kind;
}

test('DIGEST-MD5 gives the example of RFC 2831', () => {
  const response =
    'charset=utf-8,username="chris",realm="elwood.innosoft.com",nonce="OA6MG9tEQGm2hh",nc=00000001,cnonce="OA6MHXh6VqTrRk",digest-uri="imap/elwood.innosoft.com",response=d388dad90d4bbd760a152321f2143af7,qop=auth';
  const service = {
    realm: 'elwood.innosoft.com',
    uri: 'imap/elwood.innosoft.com',
    ignoresAuthorizationId: false,
  };
  assert.equal(answerTo(response, service), 'chris rspauth=ea40f60335c427b5527b84dbabcdfffd');
  assert.equal(answerTo(response), 'failed');
});

for (const [client, response] of Object.entries({
  'pure-sasl 0.6.2, which kazoo uses':
    'qop=auth,realm="zk-sasl-md5",username="bob",nonce="OA6MG9tEQGm2hh",cnonce="5271833036721525",nc=00000001,digest-uri="zookeeper/zk-sasl-md5",response=d2d36fa70d6e57afb14fd41fcd9818ea',
  'Cyrus SASL, which the C client uses':
    'username="bob",realm="zk-sasl-md5",nonce="OA6MG9tEQGm2hh",cnonce="xeAL+Y5TelqBphI+EbBDkM20TXZglWOX4GccBoa+/VA=",nc=00000001,qop=auth,digest-uri="zookeeper/zk-sasl-md5",response=5eb28e4b98fdb5b898f673d0aa272e04',
})) {
  test(`DIGEST-MD5 takes the response of ${client}`, () => {
    assert.match(answerTo(response), /^bob rspauth=[\da-f]{32}$/);
    assert.equal(answerTo(response.replace('"bob"', '"chris"')), 'failed');
  });
}

function outcomeOf(server: SaslServer, mechanism: string, message: string): string {
  let step = server.step(Buffer.from(message));
  if (step.kind === 'challenge' && mechanism === 'OAUTHBEARER') step = server.step(Buffer.of(1));
  if (step.kind === 'done') return `done ${step.identity.name} until ${step.identity.expiresAtMs ?? null}`;
  return step.kind === 'failed' && step.message !== undefined ? `told ${step.message}` : step.kind;
}

for (const [index, { mechanism, jaas, settings, jwks, cases }] of golden.listeners.entries()) {
  test(`first messages end as at Kafka's listener ${index}, of ${mechanism}`, async () => {
    replaceFile(env.disk, '/jwks.json', Buffer.from(jwks ?? ''));
    const credential = {
      salt: Buffer.of(0),
      storedKey: Buffer.of(0),
      serverKey: Buffer.of(0),
      iterations: 4096,
    };
    const all = {
      ...settings,
      ...(jwks === null ? {} : withJwks(`file:${pathToFileURL('/jwks.json').pathname}`)),
    };
    const listener = listenerWith(env, mechanism, jaas, all, () => ({ credential }));
    await listener.prepare?.();
    listener.close?.();
    const differing = cases
      .map((known) => ({ ...known, ours: outcomeOf(listener.start(), mechanism, known.message) }))
      // Where Kafka fails with an internal exception and closes without a response, any rejection is correct.
      .filter(({ outcome, ours }) =>
        outcome === 'closed' ? !/^(failed|told)/.test(ours) : ours !== outcome,
      );
    assert.deepEqual(differing, []);
  });
}
