import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { createSchemaRegistry, type SchemaType } from '../../../src/clients/schema-registry/index.ts';
import type { Schema } from '../../../src/connect/core/record.ts';
import { createNodeEnv } from '../../../src/env/node/create-node-env.ts';
import { TYPED } from '../../support/connect/conversion-cases.ts';
import { converterOf, fromEnvelope } from '../../support/connect/conversion-plugins.ts';
import { MockSchemaRegistry } from '../../support/mock-schema-registry.ts';

const env = createNodeEnv({ logLevel: 'silent' });

describe('converters report what they discard', () => {
  let server: MockSchemaRegistry;
  before(async () => {
    server = await MockSchemaRegistry.start(env);
  });
  after(() => server.close());

  async function open(name: string, settings = {}) {
    const reasons: string[] = [];
    const log = Object.assign(Object.create(env.log), {
      warn: (_text: string, { reason }: { reason: string }) => reasons.push(reason),
    });
    const all = { 'schema.registry.url': server.url, ...settings };
    return { reasons, converter: await converterOf(name, all, { ...env, log }) };
  }

  async function framed(type: SchemaType, schema: string | object, payload: Buffer) {
    const id = await createSchemaRegistry({ url: server.url }).register(type, { type, schema });
    const head = Buffer.alloc(5);
    head.writeInt32BE(id, 1);
    return Buffer.concat([head, payload]);
  }

  for (const name of ['JsonConverter', 'AvroConverter', 'ProtobufConverter', 'JsonSchemaConverter']) {
    it(`${name} names an undeclared field and a replaced null`, async () => {
      const { converter, reasons } = await open(name);
      const size: Schema = { type: 'int32', optional: true, default: 1 };
      const schema: Schema = { type: 'struct', fields: [{ name: 'size', schema: size }] };
      await converter.fromConnect(name, schema, { extra: 2, size: null });
      assert.match(reasons.join(), /^Field extra is dropped.*Field size gets its default/);
    });

    it(`${name} reports nothing for values that it keeps`, async () => {
      const { converter, reasons } = await open(name, { 'replace.null.with.default': 'false' });
      for (const [topic, text] of Object.entries(TYPED)) {
        const { schema, value } = await fromEnvelope(text);
        await converter.toConnect(topic, await converter.fromConnect(name + topic, schema, value));
      }
      assert.deepEqual(reasons, []);
    });
  }

  it('JsonSchemaConverter names nested undeclared properties and rounded numbers, at a falling rate', async () => {
    const { converter, reasons } = await open('JsonSchemaConverter');
    const items = { type: 'object', properties: { price: { type: 'number' } } };
    const schema = { type: 'object', properties: { lines: { type: 'array', items } } };
    const payload = Buffer.from('{"lines":[{"discount":15,"price":0.12345678901234567891}]}');
    const bytes = await framed('JSON', schema, payload);
    for (let count = 0; count < 99; count++) await converter.toConnect('t', bytes);
    assert.match(reasons.join(), /lines\[\]\.discount is dropped.*lines\[\]\.price is rounded/);
    assert.equal(reasons.length, 4);
  });

  it('JsonConverter reports a number without a schema only if a digit is lost', async () => {
    const { converter, reasons } = await open('JsonConverter', { 'schemas.enable': 'false' });
    converter.toConnect(
      't',
      Buffer.from('[0.10000000000000001,1.50000000000000000000,12345678901234567890]'),
    );
    assert.equal(reasons.length, 0);
    converter.toConnect('t', Buffer.from('9007199254740993.5'));
    assert.match(reasons.join(), /rounded/);
  });

  it('ProtobufConverter names unknown fields, truncated times and unsigned values above int64', async () => {
    const { converter, reasons } = await open('ProtobufConverter');
    const schema = `syntax = "proto3"; import "google/protobuf/timestamp.proto";
      message Order { google.protobuf.Timestamp at = 1; uint64 id = 2; map<string, Line> lines = 3; }
      message Line { int32 size = 1; }`;
    const [at, id, lines] = ['0a021001', '10ffffffffffffffffff01', '1a070a016112024801'];
    await converter.toConnect(
      't',
      await framed('PROTOBUF', schema, Buffer.from(`00${at}${id}${lines}`, 'hex')),
    );
    assert.match(reasons.join(), /^Field number 9 of Line .*Timestamp is truncated.*id becomes negative/);
  });

  it('StringConverter reports invalid bytes, and characters outside its encoding', async () => {
    const utf8 = await open('StringConverter');
    utf8.converter.toConnect('t', Buffer.from('\ufffd'));
    assert.equal(utf8.reasons.length, 0);
    utf8.converter.toConnect('t', Buffer.of(0xe9));
    assert.match(utf8.reasons.join(), /not UTF-8/);
    const latin = await open('StringConverter', { 'converter.encoding': 'ISO-8859-1' });
    latin.converter.fromConnect('t', undefined, '€');
    assert.match(latin.reasons.join(), /outside ISO-8859-1/);
  });
});
