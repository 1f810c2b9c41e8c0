import assert from 'node:assert/strict';
import { it } from 'node:test';
import {
  avroSerde,
  jsonSchemaSerde,
  protobufSerde,
  SchemaRegistry,
} from '../../../../src/clients/schema-registry/index.ts';
import { Schemas } from '../../../../src/console/server/areas/records/schemas.ts';
import { jsonResponse, MockSchemaRegistry } from '../../../support/mock-schema-registry.ts';
import { onStage, polled, type Stage, T0 } from './serde-stage.ts';
// A simulation does not wait for modules to load.
import '../../../support/compiled-schema.ts';

const GUID = '00112233-4455-6677-8899-aabbccddeeff';
const GUID_HEX = `01${GUID.replaceAll('-', '')}`;
const AVRO = JSON.stringify({ type: 'record', name: 'Order', fields: [{ name: 'id', type: 'int' }] });
const PROTO = 'syntax = "proto3"; message Box {} message Order { int32 id = 1; }';
const VALUE = { topic: 't', part: 'value', headers: [] as [] } as const;
const withHeader = (hex: string) => ({
  ...VALUE,
  headers: [{ key: '__value_schema_id', value: Buffer.from(hex, 'hex') }],
});

/** Returns a function that makes the registry serve one schema, with the id 7, and creates a client. */
async function serving({ sim, env }: Stage) {
  const mock = await MockSchemaRegistry.start(sim.host('registry').env, { host: 'registry' });
  return (schema: object) => {
    mock.intercept = ({ path }) =>
      path.includes('/guids/') && !path.endsWith(GUID)
        ? jsonResponse(404, { error_code: 40403, message: 'Schema not found' })
        : jsonResponse(200, { id: 7, subject: 't-value', version: 1, ...schema });
    return new SchemaRegistry(env, { url: mock.url });
  };
}

it('serdes write the GUID and the message indexes in headers, and consumers and the console read both forms', () =>
  onStage(async (stage) => {
    const serve = await serving(stage);
    for (const [serde, schemaType, schema, indexes, data] of [
      [avroSerde, 'AVRO', AVRO, '', '02'],
      [protobufSerde, 'PROTOBUF', PROTO, '0202', '0801'],
      [jsonSchemaSerde, 'JSON', '{}', '', Buffer.from('{"id":1}').toString('hex')],
    ] as const) {
      const registry = serve({ schemaType, schema, guid: GUID });
      // A header that was copied from another record must not survive in either form.
      const record = {
        ...T0,
        key: { id: 1 } as never,
        value: { id: 1 },
        headers: { __value_schema_id: 'old' },
      };
      const send = (idLocation: 'header' | 'prefix') => {
        const serializer = serde(registry, { idLocation, name: 'Order' });
        return stage.producer({ keySerializer: serializer, valueSerializer: serializer }).send(record);
      };
      const { offset } = await send('header');
      await send('prefix');
      const read = (options: object) => {
        const consumer = stage.consumer(options);
        consumer.assign([T0]);
        consumer.seek(T0, offset);
        return polled(consumer, 2);
      };
      const decoded = await read({ keyDeserializer: serde(registry), valueDeserializer: serde(registry) });
      assert.deepEqual(
        decoded.flatMap(({ key, value }) => [key, value]),
        Array(4).fill({ id: 1 }),
      );
      assert.deepEqual(
        decoded.map(({ headers }) => headers.map(({ key, value }) => `${key} ${value?.toString('hex')}`)),
        [[`__key_schema_id ${GUID_HEX}${indexes}`, `__value_schema_id ${GUID_HEX}${indexes}`], []],
      );
      const value = Buffer.from(data, 'hex');
      assert.deepEqual(
        await serde(registry, { idLocation: 'header', name: 'Order' }).serializeAsync(
          { id: 1 },
          withHeader(''),
        ),
        value,
      );
      const stored = { ...(decoded[0] ?? assert.fail()), key: null, value };
      const shown = await new Schemas(registry, stage.env).decode(stored, 'value');
      assert.deepEqual(typeof shown === 'object' && [shown.schemaGuid, shown.json], [GUID, '{"id":1}']);
    }
  }));

it('a header has the id if the registry has no GUIDs, and a bad header is an error of the record', () =>
  onStage(async (stage) => {
    const registry = (await serving(stage))({ schema: AVRO });
    const serde = avroSerde(registry, { idLocation: 'header' });
    const context = withHeader('');
    const bytes = Buffer.from(await serde.serializeAsync({ id: 1 }, context));
    assert.deepEqual(context, withHeader('0000000007'));
    assert.deepEqual(await serde.deserializeAsync(bytes, context), { id: 1 });
    for (const hex of ['', '0100', '0200000007'])
      await assert.rejects(async () => serde.deserializeAsync(bytes, withHeader(hex)), {
        code: 'INVALID_RECORD',
      });
    await assert.rejects(async () => serde.deserializeAsync(bytes, withHeader('01'.repeat(17))), {
      code: 'NOT_FOUND',
    });
    const byGuid = await registry.schema({ guid: GUID });
    assert.throws(() => byGuid.encode({ id: 1 }), /has no id to write/);
  }));

it('an enabled rule refuses writes and reads according to its mode, however the schema is found', () =>
  onStage(async (stage) => {
    const serve = await serving(stage);
    const rule = (more = {}) => [{ name: 'hide', type: 'ENCRYPT', mode: 'WRITEREAD', ...more }];
    const bytes = Buffer.from('000000000702', 'hex');
    const check = async (isAllowed: boolean, run: () => unknown, expected: unknown) => {
      if (isAllowed) assert.deepEqual(await run(), expected);
      else
        await assert.rejects(async () => run(), { code: 'INVALID_SCHEMA', message: /rule hide \(ENCRYPT\)/ });
    };
    for (const [ruleSet, canWrite, canRead] of [
      [{ domainRules: rule() }, false, false],
      [{ encodingRules: rule({ mode: undefined }) }, false, false],
      [{ domainRules: rule({ mode: 'WRITE' }) }, false, true],
      [{ domainRules: rule({ mode: 'READ' }) }, true, false],
      [{ domainRules: rule({ onFailure: 'ERROR,NONE' }) }, false, true],
      [{ domainRules: rule({ kind: 'CONDITION' }) }, false, true],
      [{ domainRules: rule({ disabled: true }) }, true, true],
      [{ domainRules: rule(), enableAt: 'GATEWAY' }, true, true],
      [{ migrationRules: rule({ mode: 'UPGRADE' }) }, true, true],
    ] as const) {
      const client = () => serve({ schema: AVRO, ruleSet });
      const strict = () => avroSerde(client());
      for (const options of [{}, { schema: AVRO }, { schema: AVRO, autoRegister: false }])
        await check(canWrite, () => avroSerde(client(), options).serializeAsync({ id: 1 }, VALUE), bytes);
      await check(canWrite, () => client().encodeJson({ id: 7 }, '{"id":1}'), bytes);
      await check(canRead, () => strict().deserializeAsync(bytes, VALUE), { id: 1 });
      await check(canRead, () => strict().deserializeAsync(Buffer.of(2), withHeader(GUID_HEX)), {
        id: 1,
      });
      await check(
        true,
        () => avroSerde(client(), { refuseReadRules: false }).deserializeAsync(bytes, VALUE),
        {
          id: 1,
        },
      );
    }
  }));

it('a CEL rule lets a value be written if it is a condition without actions, or is in ignoredRules', () =>
  onStage(async ({ sim, env }) => {
    const mock = await MockSchemaRegistry.start(sim.host('registry').env, { host: 'registry' });
    for (const [more, ignoredRules, canWrite] of [
      [{ onFailure: 'NONE' }, [], true],
      [{ onFailure: 'NONE,ERROR' }, [], true],
      [{ onFailure: 'ERROR,NONE' }, [], false],
      [{ onFailure: 'NONE', onSuccess: 'DLQ' }, [], false],
      [{ onFailure: 'NONE', kind: 'TRANSFORM' }, [], false],
      [{}, ['other'], false],
      [{}, ['positive'], true],
    ] as const) {
      const domainRules = [{ name: 'positive', type: 'CEL', kind: 'CONDITION', mode: 'WRITEREAD', ...more }];
      mock.intercept = () => jsonResponse(200, { schema: '"int"', ruleSet: { domainRules } });
      const encoding = new SchemaRegistry(env, { url: mock.url, ignoredRules }).encode({ id: 7 }, 1);
      if (canWrite) assert.equal((await encoding).toString('hex'), '000000000702');
      else await assert.rejects(encoding, /rule positive \(CEL\).*ignoredRules/);
    }
  }));
