import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { takeRegistryWithTls } from '../../../src/cli/subcommands/console-registry.ts';
import { SchemaRegistry } from '../../../src/clients/schema-registry/index.ts';
import type { Schema } from '../../../src/connect/core/record.ts';
import { MemoryDisk } from '../../../src/env/memory/memory-disk.ts';
import { createNodeEnv } from '../../../src/env/node/create-node-env.ts';
import { type TlsIdentity, tlsContext } from '../../../src/env/tls.ts';
import { securedListen } from '../../../src/security/pre-auth/secured-listen.ts';
import { converterOf } from '../../support/connect/conversion-plugins.ts';
import {
  jsonResponse,
  type MockRegistryOptions,
  MockSchemaRegistry,
} from '../../support/mock-schema-registry.ts';
import { Pki } from '../../support/security/pki.ts';

const node = createNodeEnv({ logLevel: 'silent' });
const env = { ...node, disk: new MemoryDisk(node.clock) };
const pki = new Pki(env);
const URL_KEY = 'schema.registry.url';

async function registryOf(t: TestContext, options?: MockRegistryOptions) {
  const registry = await MockSchemaRegistry.start(env, options);
  t.after(() => registry.close());
  return registry;
}

function secureRegistryOf(t: TestContext, identity: TlsIdentity) {
  const context = tlsContext(env, { identity, trusted: pki.trusted });
  const listen = securedListen(env, 'the registry', (socket) =>
    context.accept(socket, { clientAuth: 'need', timeoutMs: 10_000 }),
  );
  return registryOf(t, { listen });
}

const prefixed = (properties: Record<string, string>) =>
  Object.fromEntries(Object.entries(properties).map(([key, value]) => [`schema.registry.${key}`, value]));

async function open(t: TestContext, settings: Record<string, string>, name = 'AvroConverter', own = env) {
  const converter = await converterOf(name, settings, own);
  t.after(() => converter.close?.());
  return converter;
}
const write = async (t: TestContext, settings: Record<string, string>) =>
  (await open(t, settings)).fromConnect('t', undefined, 'x');

test('converters and the CLI use the stores of schema.registry.ssl.*', async (t) => {
  const { url } = await secureRegistryOf(t, pki.server());
  const client = pki.client();
  for (const stores of [
    pki.kafkaProperties('/a', client),
    pki.kafkaProperties('/b', client, 'PEM'),
    pki.inlineProperties(client),
  ]) {
    const settings = { [URL_KEY]: url, ...prefixed(stores) };
    assert.equal((await write(t, settings))?.readInt32BE(1), 1);
    const registry = new SchemaRegistry(
      env,
      (await takeRegistryWithTls(env, undefined, new Map(Object.entries(settings)))) ?? assert.fail(),
    );
    t.after(() => registry.close());
    assert.deepEqual(await registry.subjects(), ['t-value']);
  }
  await assert.rejects(write(t, { [URL_KEY]: url }), /certificate/);
  await assert.rejects(
    open(t, { [URL_KEY]: url, 'schema.registry.ssl.truststore.location': '/missing' }),
    /schema\.registry\.ssl\.truststore\.location/,
  );
});

test('a converter reloads the stores of schema.registry.ssl.*, unless the certificate has expired', async (t) => {
  const { url } = await secureRegistryOf(t, pki.server());
  const stores = pki.kafkaProperties('/renewed', pki.foreign(), 'PEM');
  const [keyStore = '', trustStore = ''] = [
    stores['ssl.keystore.location'],
    stores['ssl.truststore.location'],
  ];
  const settings = { [URL_KEY]: url, ...prefixed({ ...stores, 'ssl.keystore.location': `${keyStore} ` }) };
  const writeAfter = async (change: () => void) => {
    const converter = await open(t, settings);
    change();
    return converter.fromConnect('t', undefined, 'x');
  };
  // The sizes of the files differ, because their times may not.
  assert.ok(
    await writeAfter(() => pki.kafkaProperties('/renewed', pki.client(`CN=${'x'.repeat(60)}`), 'PEM')),
  );
  await assert.rejects(
    writeAfter(() => pki.writeTrustStore(trustStore, pki.foreign().chain)),
    /certificate/,
  );
  pki.writeTrustStore(trustStore);
  assert.ok(await writeAfter(() => pki.writeKeyStore(keyStore, pki.expired())));
});

test("a converter verifies the registry's host name unless that is turned off", async (t) => {
  const { url } = await secureRegistryOf(t, pki.wrongHost());
  const settings = { [URL_KEY]: url, ...prefixed(pki.inlineProperties(pki.client())) };
  await assert.rejects(write(t, settings), /127\.0\.0\.1/);
  assert.ok(await write(t, { ...settings, 'schema.registry.ssl.endpoint.identification.algorithm': '' }));
});

test('a converter fails over to the next URL', async (t) => {
  const [failing, working] = [await registryOf(t), await registryOf(t)];
  failing.intercept = () => jsonResponse(503, {});
  assert.ok(await write(t, { [URL_KEY]: `${failing.url}, ${working.url}` }));
  assert.equal(failing.requests[0], 'POST /subjects/t-value/versions');
});

test('a converter runs with settings that have no effect', async (t) => {
  const { url } = await registryOf(t);
  const settings = {
    [URL_KEY]: `${url},http://127.0.0.1:port`,
    'schema.registry.ssl.truststore.location': '/missing',
    'use.latest.version': 'true',
    'bearer.auth.client.secret': 'hunter2',
  };
  assert.ok(await write(t, settings));
});

const ADDRESS: Schema = {
  type: 'struct',
  name: 'Address',
  fields: [{ name: 'city', schema: { type: 'string' } }],
};
const orderWith = (id: Schema): Schema => ({
  type: 'struct',
  name: 'Order',
  fields: [
    { name: 'id', schema: id },
    { name: 'note', schema: { type: 'string', optional: true } },
    { name: 'address', schema: ADDRESS },
  ],
});
/** The schemas have the layout of Confluent's converters. */
const TAKEN_OVER = [
  [
    'AvroConverter',
    'AVRO',
    null,
    {
      type: 'record',
      name: 'Order',
      fields: [
        { name: 'id', type: 'int' },
        { name: 'note', type: ['null', 'string'], default: null },
        {
          name: 'address',
          type: {
            type: 'record',
            name: 'Address',
            fields: [{ name: 'city', type: 'string' }],
            'connect.name': 'Address',
          },
        },
      ],
      'connect.name': 'Order',
    },
  ],
  [
    'ProtobufConverter',
    'PROTOBUF',
    '',
    'syntax = "proto3"; message Order { int32 id = 1; string note = 2; Address address = 3; message Address { string city = 1; } }',
  ],
  [
    'JsonSchemaConverter',
    'JSON',
    null,
    {
      type: 'object',
      title: 'Order',
      properties: {
        note: { 'connect.index': 1, oneOf: [{ type: 'null' }, { type: 'string' }] },
        address: {
          type: 'object',
          title: 'Address',
          'connect.index': 2,
          properties: { city: { type: 'string', 'connect.index': 0 } },
        },
        id: { type: 'integer', 'connect.index': 0, 'connect.type': 'int32' },
      },
    },
  ],
] as const;

for (const [name, type, note, schema] of TAKEN_OVER)
  test(`${name} finds a version with the same meaning, and keeps it during an outage`, async (t) => {
    const registry = await registryOf(t);
    const id = registry.add('t-value', { type, schema });
    const settings = { [URL_KEY]: registry.url, 'auto.register.schemas': 'false' };
    const value = { id: 1, note, address: { city: 'Oslo' } };
    const latest = await open(t, { ...settings, 'use.latest.version': 'true' }, name);
    const bytes = await latest.fromConnect('t', orderWith({ type: 'int32' }), value);
    assert.equal(bytes?.readInt32BE(1), id);

    registry.add('t-value', { type, schema: 'not a schema' });
    const converter = await open(t, settings, name);
    assert.deepEqual(await converter.fromConnect('t', orderWith({ type: 'int32' }), value), bytes);
    assert.deepEqual((await converter.toConnect('t', bytes)).value, value);
    if (type === 'PROTOBUF')
      await assert.rejects(
        async () => converter.fromConnect('t', orderWith({ type: 'int32' }), { ...value, note: null }),
        /note has no presence/,
      );
    await assert.rejects(async () => converter.fromConnect('t', orderWith({ type: 'int64' }), value), {
      errorCode: 40403,
    });

    registry.intercept = () => jsonResponse(503, {});
    assert.deepEqual(await converter.fromConnect('t', orderWith({ type: 'int32' }), value), bytes);
  });

test('a converter with use.latest.version keeps writing during an outage', async (t) => {
  const registry = await registryOf(t);
  registry.add('t-value', { type: 'AVRO', schema: '"string"' });
  let aheadMs = 0;
  const clock = Object.assign(Object.create(env.clock), {
    monotonicMs: () => env.clock.monotonicMs() + aheadMs,
  });
  const settings = {
    [URL_KEY]: registry.url,
    'auto.register.schemas': 'false',
    'use.latest.version': 'true',
  };
  const converter = await open(t, settings, 'AvroConverter', { ...env, clock });
  const bytes = await converter.fromConnect('t', undefined, 'x');
  registry.intercept = () => jsonResponse(503, {});
  for (; aheadMs < 600_000; aheadMs += 30_000)
    assert.deepEqual(await converter.fromConnect('t', undefined, 'x'), bytes);
});

test('a converter waits for a slow refresh before an expired latest version refuses a value', async (t) => {
  const registry = await registryOf(t);
  const add = (...symbols: string[]) =>
    registry.add('t-value', { type: 'AVRO', schema: JSON.stringify({ type: 'enum', name: 'E', symbols }) });
  let aheadMs = 0;
  const clock = Object.assign(Object.create(env.clock), {
    monotonicMs: () => env.clock.monotonicMs() + aheadMs,
  });
  // The client's short wait for a refresh ends before any response can arrive.
  const timers = Object.assign(Object.create(env.timers), {
    after: (delayMs: number, action: () => void) => {
      if (delayMs === 200) queueMicrotask(action);
      return env.timers.after(delayMs, action);
    },
  });
  const settings = {
    [URL_KEY]: registry.url,
    'auto.register.schemas': 'false',
    'use.latest.version': 'true',
  };
  const converter = await open(t, settings, 'AvroConverter', { ...env, clock, timers });
  const idOf = async (value: string) => (await converter.fromConnect('t', undefined, value))?.readInt32BE(1);
  add('A');
  assert.equal(await idOf('A'), 1);
  add('A', 'B');
  aheadMs = 600_000;
  assert.equal(await idOf('B'), 2);
  await assert.rejects(idOf('C'), { code: 'INVALID_VALUE' });
});

test('JsonSchemaConverter reads a missing property as null, although it has a default', async (t) => {
  const registry = await registryOf(t);
  const note = { oneOf: [{ type: 'null' }, { type: 'string', default: 'none' }] };
  const head = Buffer.alloc(5);
  head.writeInt32BE(
    registry.add('t-value', { type: 'JSON', schema: { type: 'object', properties: { note } } }),
    1,
  );
  const converter = await open(t, { [URL_KEY]: registry.url }, 'JsonSchemaConverter');
  const { schema, value } = await converter.toConnect('t', Buffer.concat([head, Buffer.from('{}')]));
  assert.deepEqual([schema?.fields?.[0]?.schema.default, value], ['none', { note: null }]);
});
