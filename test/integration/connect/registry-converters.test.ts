import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { createSchemaRegistry, type SchemaType } from '../../../src/clients/schema-registry/index.ts';
import type { Schema } from '../../../src/connect/core/record.ts';
import { start } from '../../../src/embedded/index.ts';
import { createNodeEnv } from '../../../src/env/node/create-node-env.ts';
import { avroFormat } from '../../../src/formats/avro/registry/index.ts';
import { jsonFormat } from '../../../src/formats/json/registry/index.ts';
import { protobufFormat } from '../../../src/formats/protobuf/registry/index.ts';
import { runInThread } from '../../support/command.ts';
import { TYPED } from '../../support/connect/conversion-cases.ts';
import { converterOf, fromEnvelope, toEnvelope } from '../../support/connect/conversion-plugins.ts';
import { jsonResponse, MockSchemaRegistry } from '../../support/mock-schema-registry.ts';

const CONVERTERS = { AVRO: 'AvroConverter', PROTOBUF: 'ProtobufConverter', JSON: 'JsonSchemaConverter' };
const FORMATS = { AVRO: avroFormat, PROTOBUF: protobufFormat, JSON: jsonFormat };
const ID: Schema = { type: 'struct', name: 'Order', fields: [{ name: 'id', schema: { type: 'int32' } }] };

describe('converters with a schema registry', () => {
  let server: MockSchemaRegistry;
  before(async () => {
    server = await MockSchemaRegistry.start(createNodeEnv({ logLevel: 'silent' }));
  });
  after(() => server.close());
  const open = (type: SchemaType, more = {}) =>
    converterOf(CONVERTERS[type], { 'schema.registry.url': server.url, ...more });
  const client = () => createSchemaRegistry({ url: server.url });

  /** Writes a value with the client, and reads it with the converter. */
  async function foreign(subject: string, type: SchemaType, schema: string | object, value: unknown) {
    const registry = client();
    const id = await registry.register(subject, { type, schema });
    return (await open(type)).toConnect('t', await registry.encode({ id }, value, { logicalTypes: true }));
  }
  const types = (schema: Schema | undefined) =>
    schema?.fields
      ?.map(({ schema: of }) => (of.name?.split('.').at(-1) ?? of.type) + (of.optional ? '?' : ''))
      .join(' ');

  for (const type of ['AVRO', 'PROTOBUF', 'JSON'] as const) {
    it(`${type} returns every schema and value unchanged`, async () => {
      const [writer, reader] = [await open(type, { 'replace.null.with.default': 'false' }), await open(type)];
      for (const [name, text] of Object.entries(TYPED)) {
        const { schema, value } = await fromEnvelope(text);
        const bytes = await writer.fromConnect(type + name, schema, value);
        // The mock accepts any text. The real registry's rules throw for an invalid schema.
        FORMATS[type].parse((await client().version(`${type}${name}-value`)).schema, [], false);
        const back = await reader.toConnect('t', bytes);
        assert.equal(
          await toEnvelope(back),
          await toEnvelope({ schema: schema && { ...schema, optional: false }, value }),
        );
        // With the schema cached, both directions are synchronous.
        assert.deepEqual(writer.fromConnect(type + name, schema, value), bytes);
        assert.deepEqual(reader.toConnect('t', bytes), back);
      }
      assert.equal(writer.fromConnect('t', ID, null), null);
      await assert.rejects(async () => writer.fromConnect(type, ID, { id: null }), /id/);
      await assert.rejects(async () => writer.fromConnect(type, undefined, {}), /needs a schema/);
      await assert.rejects(async () => reader.toConnect('t', Buffer.from('{}')), /magic byte/);
    });
  }

  it('reads the 64-bit integers of JSON Schema exactly, with and without a Connect schema', async () => {
    const value = { id: 1234567890123456789n };
    const typed = { type: 'object', properties: { id: { type: 'integer' } } };
    assert.deepEqual({ ...((await foreign('long', 'JSON', typed, value)).value as object) }, value);
    assert.deepEqual((await foreign('freeLong', 'JSON', { type: 'object' }, value)).value, value);
  });

  it('writes and reads schema ids in headers', async () => {
    for (const type of ['AVRO', 'PROTOBUF', 'JSON'] as const) {
      const writer = await open(type, { 'value.schema.id.serializer': 'HeaderSchemaIdSerializer' });
      const reader = await open(type);
      const headers: { key: string; value: Buffer | null }[] = [];
      const bytes = await writer.fromConnect(`header${type}`, ID, { id: 1 }, headers);
      assert.deepEqual(
        headers.map(({ key }) => key),
        ['__value_schema_id'],
      );
      assert.deepEqual((await reader.toConnect('t', bytes, headers)).value, { id: 1 });
      await reader.fromConnect(`header${type}`, ID, { id: 1 }, headers);
      assert.deepEqual(headers, []);
    }
  });

  it('refuses a schema with a rule, and does not let a source skip its records', async (t) => {
    const ruleSet = { domainRules: [{ name: 'hide', type: 'ENCRYPT' }] };
    server.intercept = () => jsonResponse(200, { id: 1, schema: '"string"', ruleSet });
    t.after(() => {
      server.intercept = undefined;
    });
    const [converter, bytes] = [await open('AVRO'), Buffer.of(0, 0, 0, 0, 1, 0)];
    await assert.rejects(async () => converter.fromConnect('t', undefined, 'a'), {
      retriable: true,
      message: /rule hide/,
    });
    await assert.rejects(async () => converter.toConnect('t', bytes), /rule hide.*refuse.read.rules=false/);
    const accepting = await open('AVRO', { 'refuse.read.rules': 'false' });
    assert.equal((await accepting.toConnect('t', bytes)).value, '');
  });

  it('converts a refused record after the command that its error advises', async () => {
    const free = { zookeeper: { port: 0 }, kafka: { port: 0 } };
    await using servers = await start({ ...free, storage: 'memory', logLevel: 'silent' });
    const url = servers.schemaRegistryUrl ?? assert.fail();
    const avro = () => open('AVRO', { 'schema.registry.url': url });
    const command = async (line: string) => {
      const { code, stderr } = await runInThread('streamkeeper', [...line.split(' '), '-r', url]);
      assert.equal(code, 0, stderr);
    };
    const migrated: Schema = {
      ...ID,
      fields: [...(ID.fields ?? []), { name: 'gift', schema: { type: 'boolean' } }],
    };
    const row = { id: 2, gift: true };
    const before = await (await avro()).fromConnect('orders', ID, { id: 1 });
    const convert = async () => (await avro()).fromConnect('orders', migrated, row);

    const refusal = await convert().then(() => assert.fail('the schema is accepted'), String);
    const [, advice = ''] =
      /run "streamkeeper (.*? --level NONE)", which can break readers/.exec(refusal) ?? [];
    await command(advice);
    const accepted = await convert();
    await command(advice.replace('NONE', 'BACKWARD'));
    assert.deepEqual(await convert(), accepted, 'a restarted task works with the restored level');
    const reader = await avro();
    assert.deepEqual({ ...((await reader.toConnect('orders', before)).value as object) }, { id: 1 });
    assert.deepEqual({ ...((await reader.toConnect('orders', accepted)).value as object) }, row);
  });

  it('reads Avro from other producers', async () => {
    const fields = Object.entries({
      price: { type: 'bytes', logicalType: 'decimal', precision: 5, scale: 2 },
      day: ['null', { type: 'int', logicalType: 'date' }],
      state: { type: 'enum', name: 'State', symbols: ['NEW'] },
      either: ['int', 'long', 'string'],
    }).map(([name, type]) => ({ name, type }));
    const given = { price: '2.56', day: '1970-01-03', state: 'NEW', either: { long: 5 } };
    const { schema, value } = await foreign('avro', 'AVRO', { type: 'record', name: 'A', fields }, given);
    assert.equal(types(schema), 'Decimal Date? string Union');
    assert.deepEqual(value, {
      price: Buffer.of(1, 0),
      day: 2,
      state: 'NEW',
      either: { int: null, long: 5, string: null },
    });
    const list = { type: 'record', name: 'L', fields: [{ name: 'next', type: ['null', 'L'] }] };
    await assert.rejects(foreign('list', 'AVRO', list, { next: null }), /recursive/);
  });

  it('reads Protobuf from other producers', async () => {
    const text = `syntax = "proto3"; import "google/protobuf/timestamp.proto"; import "google/protobuf/wrappers.proto";
      message P { enum E { A = 0; } E e = 1; map<int32, string> m = 2; google.protobuf.Timestamp at = 3;
        google.protobuf.StringValue s = 4; oneof o { uint32 u = 5; bool b = 6; } }`;
    const { schema, value } = await foreign('proto', 'PROTOBUF', text, {
      m: { 1: 'x' },
      at: new Date(-1),
      s: 'y',
      u: 2 ** 31,
    });
    assert.equal(types(schema), 'string map Timestamp? string? int64? boolean?');
    assert.deepEqual(value, { e: 'A', m: new Map([[1, 'x']]), at: -1, s: 'y', u: 2 ** 31, b: null });
  });

  it('reads JSON from other producers, without a schema if Connect has none for it', async () => {
    const properties = {
      a: { $ref: '#/definitions/n' },
      b: { type: ['string', 'null'] },
      c: { type: 'number' },
    };
    const object = { type: 'object', properties, required: ['a'], definitions: { n: { type: 'integer' } } };
    const { schema, value } = await foreign('json', 'JSON', object, { a: 1 });
    assert.equal(types(schema), 'int64 string? float64?');
    assert.deepEqual(value, { a: 1, b: null, c: null });
    assert.deepEqual(await foreign('free', 'JSON', { type: 'object' }, { a: 1 }), {
      schema: undefined,
      value: { a: 1 },
    });
  });

  it('registers nothing with auto.register.schemas=false, and can use the latest version', async () => {
    const settings = {
      'auto.register.schemas': 'false',
      'value.subject.name.strategy': 'TopicRecordNameStrategy',
    };
    const strict = await open('AVRO', settings);
    await assert.rejects(async () => strict.fromConnect('latest', ID, { id: 1 }), /Subject latest-Order/);
    const fields = [
      { name: 'id', type: 'long' },
      { name: 'note', type: 'string', default: 'none' },
    ];
    await client().register('latest-Order', {
      type: 'AVRO',
      schema: { type: 'record', name: 'Order', fields },
    });
    const latest = await open('AVRO', { ...settings, 'use.latest.version': 'true' });
    const bytes = await latest.fromConnect('latest', ID, { id: 1 });
    assert.deepEqual((await strict.toConnect('t', bytes)).value, { id: 1, note: 'none' });
    assert.deepEqual(await client().versions('latest-Order'), [1]);
  });

  it('sends basic credentials, and does not blame the record for wrong ones', async (t) => {
    const registry = await MockSchemaRegistry.start(createNodeEnv({ logLevel: 'silent' }), {
      authorization: `Basic ${btoa('a:b:c')}`,
    });
    t.after(() => registry.close());
    const as = (info: string) =>
      open('AVRO', { 'schema.registry.url': registry.url, 'basic.auth.user.info': info });
    const bytes = await (await as('a:b:c')).fromConnect('t', ID, { id: 1 });
    const misplaced = await open('AVRO', { 'schema.registry.url': `${server.url}/wrong` });
    await assert.rejects(async () => misplaced.fromConnect('t', ID, { id: 1 }), { retriable: true });
    const refused = await as('a:b');
    await assert.rejects(async () => refused.fromConnect('t', ID, { id: 1 }), { retriable: true });
    await assert.rejects(async () => refused.toConnect('t', bytes), { retriable: true });
  });
});
