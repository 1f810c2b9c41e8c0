import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { isDeepStrictEqual } from 'node:util';
import { ConfigError } from '../../../src/base/config-keys/config-error.ts';
import { parseSchemaless } from '../../../src/connect/converters/json-text.ts';
import { DataError } from '../../../src/connect/core/errors.ts';
import { type SchemaAndValue, TIMESTAMP } from '../../../src/connect/core/record.ts';
import { type ConversionCase, TYPED } from '../../support/connect/conversion-cases.ts';
import {
  configured,
  converterOf,
  fromEnvelope,
  plugins,
  toEnvelope,
} from '../../support/connect/conversion-plugins.ts';
import { outboxCase, RECORDINGS } from '../../support/connect/debezium-cases.ts';
import { goldenText } from '../../support/golden.ts';
import { setVariable } from '../../support/variables.ts';

const THEIR_DEFAULTS = {
  'replace.null.with.default': 'true',
  'delegate.converter.type.replace.null.with.default': 'true',
  'skipped.operations': 't',
};
/** Apache replaces a character, wraps a number, or reads NaN as 0 and any string as false. */
const REFUSED = [
  'StringConverter converter.encoding=ISO-8859-1: text',
  'Cast$Value spec=id:int8,text:float64,at:string,other:int32: row',
  'Cast$Value spec=id:int8,text:float64,at:string,other:int32: plainRow',
  'Cast$Key spec=int16: long',
  'Cast$Key spec=int16: double',
  'Cast$Key spec=boolean: digits',
];
/** Apache replaces null in a header, and casts a fraction to false. */
const CORRECTED: Record<string, [string, string]> = {
  'SimpleHeaderConverter: row': ['\\"none\\"', 'null'],
  'Cast$Key spec=boolean: float': ['"payload\\":false', '"payload\\":true'],
  'Cast$Value spec=a:string,b:int64,c:float64,d:boolean,date:string,time:int64,at:string: logical': [
    '"d\\":false',
    '"d\\":true',
  ],
};

/** The counterpart of tools/golden/ConnectConversions.java. */
async function run(one: ConversionCase): Promise<unknown> {
  const [key, value] = [await fromEnvelope(one.key), await fromEnvelope(one.value)];
  const config = { ...THEIR_DEFAULTS, ...one.config };
  const headerText = async (header: SchemaAndValue) =>
    (
      await (await converterOf('SimpleHeaderConverter')).fromConnect('t', header.schema, header.value)
    )?.toString('latin1') ?? null;
  if (one.plugin.endsWith('HeaderConverter')) return headerText(value);
  if (one.plugin.endsWith('Converter')) {
    const converter = await converterOf(one.plugin, config);
    const bytes = await converter.fromConnect('t', value.schema, value.value);
    return [bytes?.toString('latin1') ?? null, await toEnvelope(await converter.toConnect('t', bytes))];
  }
  const original = { topic: 'shop.orders', partition: 2, offset: 42 };
  const record = {
    ...original,
    original,
    key: key.value,
    keySchema: key.schema,
    value: value.value,
    valueSchema: value.schema,
    timestamp: 1700000000123,
    headers: [{ key: 'h', value: 'x' }],
  };
  const plugin = await (one.plugin.includes('.predicates.')
    ? plugins.predicate(one.plugin)
    : plugins.transform(one.plugin));
  const apply = plugin.create(...(await configured(plugin, config)));
  const [result, again] = [apply(record), apply(record)];
  if (result === null || typeof result === 'boolean') return result ?? 'dropped';
  assert.deepEqual(again, result, 'the input was changed');
  assert.ok(
    again.valueSchema === result.valueSchema && again.keySchema === result.keySchema,
    'schemas are not reused',
  );
  return [
    result.topic,
    await toEnvelope({ schema: result.keySchema, value: result.key }),
    await toEnvelope({ schema: result.valueSchema, value: result.value }),
    ...(await Promise.all(
      (result.headers ?? []).map(async (header) => `${header.key}=${await headerText(header)}`),
    )),
    ...(plugin.name === 'EventRouter'
      ? [`partition=${result.partition ?? null} timestamp=${result.timestamp ?? null}`]
      : []),
  ];
}

/** Java keeps an object without a schema in a HashMap, whose order is arbitrary. */
const comparable = (result: unknown) =>
  Array.isArray(result)
    ? result.map((text) => (/^\{"schema":null/.test(text) ? parseSchemaless(text) : text))
    : result;

describe('converters, transforms and predicates', () => {
  for (const { file, debezium, cases } of RECORDINGS)
    it(`return what Kafka 4.3 and Debezium ${debezium} return (${file})`, async () => {
      const golden = JSON.parse(goldenText(`connect/${file}`));
      // Debezium's delete keeps its schema, so JsonConverter writes an envelope instead of a tombstone.
      for (const name of Object.keys(golden))
        if (/^ExtractNewRecordState(?: .*mode=none.*)?: delete$/.test(name)) golden[name][2] = null;
      // Debezium's router replaces null with the column's default.
      for (const name of Object.keys(golden))
        if (name.startsWith('ByLogicalTableRouter') && Array.isArray(golden[name]))
          golden[name][2] = golden[name][2]?.replace('"note":"none"', '"note":null') ?? null;
      for (const name of Object.keys(golden)) {
        const correction = CORRECTED[name];
        if (correction) golden[name] = JSON.parse(JSON.stringify(golden[name]).replace(...correction));
        if (REFUSED.includes(name)) golden[name] = 'error';
      }
      assert.equal(Object.keys(golden).length, cases.length);
      const differences = [];
      for (const one of cases) {
        const ours = await run(one).catch((error) => {
          if (error instanceof DataError || error instanceof ConfigError) return 'error';
          throw error;
        });
        if (!isDeepStrictEqual(comparable(ours), comparable(golden[one.name])))
          differences.push(JSON.stringify([one.name, ours, golden[one.name]]));
      }
      assert.deepEqual(differences, []);
    });

  it('refuse bad JSON and values of the wrong type, also after a record with the same schema', async () => {
    const head = '{"schema":{"type":"struct","fields":[{"type":"int8","field":"a"}]},"payload":';
    for (const [rest, message] of [
      ['{"a":"secret"}}', /^Field a must be of type int8, but is a string$/],
      ['{"a":128}}', /Field a/],
      ['{"a":1.5}}', /Field a/],
      ['12345678901234567}', /type struct/],
      ['{"a":1},"more":2}', /schemas.enable=false/],
      ['{"a":secret}}', /^The data is not valid JSON/],
      ['{"a":012345678901234567}}', /not valid JSON/],
      [`${'['.repeat(5000)}}`, /nested deeper/],
    ] as const) {
      assert.deepEqual((await fromEnvelope(`${head}{"a":1}}`)).value, { a: 1 });
      await assert.rejects(fromEnvelope(head + rest), { name: 'DataError', message });
    }
  });

  it('refuse JSON that is not UTF-8', async () => {
    const converter = await converterOf('JsonConverter');
    const read = (text: string) =>
      converter.toConnect('t', Buffer.from(`{"schema":{"type":"string"},"payload":"${text}"}`, 'latin1'));
    assert.equal((await read('\xef\xbf\xbd')).value, '\ufffd');
    assert.throws(() => read('\xfc'), /not valid UTF-8/);
  });

  it('use a default for a missing member, and refuse a member or digits that the schema does not keep', async () => {
    const field = '{"type":"double","optional":true,"default":1,"field":"a"}';
    const json = await converterOf('JsonConverter');
    const read = async (payload: string) =>
      (
        await json.toConnect(
          't',
          Buffer.from(`{"schema":{"type":"struct","fields":[${field}]},"payload":${payload}}`),
        )
      ).value;
    assert.deepEqual([await read('{}'), await read('{"a":null}')], [{ a: 1 }, { a: null }]);
    assert.deepEqual(await read('{"a":0.10000000000000001}'), { a: 0.1 });
    await assert.rejects(read('{"b":1}'), /Field b would be dropped.*schemas.enable=false/);
    await assert.rejects(read('{"a":9007199254740993.5}'), /Field a would be rounded/);
  });

  it('drop only an undeclared null, and find losses in arrays and maps', async () => {
    const read = async (schema: object, payload: string) =>
      (await fromEnvelope(`{"schema":${JSON.stringify(schema)},"payload":${payload}}`)).value;
    const struct = { type: 'struct', fields: [{ type: 'int32', field: 'a' }] };
    assert.deepEqual(await read(struct, '{"b":null,"a":1}'), { a: 1 });
    await assert.rejects(
      read({ type: 'array', items: struct }, '[{"a":1},{"a":1,"b":2}]'),
      /Field \[\].b would be dropped/,
    );
    const map = { type: 'map', keys: { type: 'int32' }, values: struct };
    for (const payload of ['[[1,{"a":1,"b":2}]]', '[{"key":1,"value":{"a":1,"b":2}}]'])
      await assert.rejects(read(map, payload), /would be dropped/);
  });

  it('write the text of ISO-8859-1, and all digits of a number', async () => {
    const converter = await converterOf('StringConverter', { 'converter.encoding': 'ISO-8859-1' });
    const { value } = await fromEnvelope('{"schema":null,"payload":9007199254740993.5}');
    assert.deepEqual(await converter.fromConnect('t', undefined, 'ü'), Buffer.of(0xfc));
    assert.equal(String(await converter.fromConnect('t', undefined, value)), '9007199254740993.5');
    const plugin = await plugins.transform('Flatten$Value');
    const flatten = plugin.create(...(await configured(plugin, {})));
    assert.throws(() => flatten({ topic: 't', value }), /is a number with more digits than float64/);
  });

  it("read an outbox event's time in the form of time.precision.mode=connect", async () => {
    const one = outboxCase({ 'table.field.event.timestamp': 'zoned' }, { zoned: 1_700_000_000_456 });
    const value = `${one.value}`.replaceAll(
      /"type":"string"([^{}]*)"io.debezium.time.ZonedTimestamp"/g,
      `"type":"int64"$1"${TIMESTAMP}"`,
    );
    assert.equal(
      ((await run({ ...one, value })) as string[]).at(-1),
      'partition=null timestamp=1700000000456',
    );
  });

  it('read alternating schemas of one topic, and reuse each', async () => {
    const first = await fromEnvelope(TYPED.row);
    await fromEnvelope(TYPED.update);
    for (const text of [TYPED.row, TYPED.row, ` ${TYPED.row}\n`]) {
      const { schema, value } = await fromEnvelope(text);
      assert.equal(schema, first.schema);
      assert.deepEqual(value, first.value);
    }
  });

  it('read a header without losing any of it', async () => {
    const converter = await converterOf('SimpleHeaderConverter');
    for (const [text, value] of [
      ['300', 300],
      ['007', '007'],
      ['true', true],
      ['0.123456789012', '0.123456789012'],
      ['9007199254740993', 9007199254740993n],
      ['\xff', Buffer.of(255)],
    ] as const)
      assert.deepEqual((await converter.toConnect('t', Buffer.from(text, 'latin1'))).value, value);
    assert.equal(
      String(await converter.fromConnect('t', { type: 'int64', name: TIMESTAMP }, -1)),
      '1969-12-31T23:59:59.999Z',
    );
  });

  it('name the field that cannot be cast', async () => {
    const plugin = await plugins.transform('Cast$Value');
    const cast = plugin.create(...(await configured(plugin, { spec: 'id:int32,price:float64' })));
    assert.throws(
      () => cast({ topic: 't', value: { id: '1', price: '' } }),
      /Field price: .*csv\.empty\.as\.null/,
    );
  });

  it('unwrap a change event that has no schema', async () => {
    const plugin = await plugins.transform('ExtractNewRecordState');
    const unwrap = plugin.create(...(await configured(plugin, { 'add.fields': 'op,table' })));
    const value = { before: null, after: { id: 1 }, source: { table: 'orders' }, op: 'c' };
    assert.deepEqual(unwrap({ topic: 't', value })?.value, { id: 1, __op: 'c', __table: 'orders' });
  });

  it('unwrap with the class and the options of Debezium 0.9 to 1.1', async () => {
    const plugin = await plugins.transform('io.debezium.transforms.UnwrapFromEnvelope');
    const settings = await configured(plugin, { 'operation.header': 'true', 'add.source.fields': 'table' });
    const unwrap = plugin.create(...settings);
    const value = { before: null, after: { id: 1 }, source: { table: 'orders' }, op: 'c' };
    const result = unwrap({ topic: 't', value });
    assert.deepEqual(result?.value, { id: 1, __table: 'orders' });
    assert.deepEqual(
      result?.headers?.map(({ key, value }) => [key, value]),
      [['__debezium-operation', 'c']],
    );
    assert.equal(unwrap({ topic: 't', value: { ...value, before: { id: 1 }, after: null, op: 'd' } }), null);
    assert.match(
      plugin.warnings?.(...settings)[0]?.message ?? '',
      /Deletes and their tombstones are dropped/,
    );
  });

  it('expand an outbox payload without losing the values that Debezium drops or fails on', async () => {
    const expanded = async (payload: string) =>
      JSON.parse(
        ((await run(outboxCase({ 'table.expand.json.payload': 'true' }, { payload }))) as string[])[2] ?? '',
      ).payload;
    for (const payload of ['{"a":[],"b":[1,2.5,3000000000]}', '[{"a":{"b":1}},{"a":{"c":[[],[2]]}}]'])
      assert.deepEqual(
        JSON.parse(JSON.stringify(await expanded(payload), (_, v) => v ?? undefined)),
        JSON.parse(payload),
      );
    for (const payload of [
      '{"a":123456789012345678901}',
      '{"a":[0.5,9007199254740993]}',
      '{"a":1234.123456789012345678}',
      '['.repeat(5000) + ']'.repeat(5000),
    ])
      assert.equal(await expanded(payload), payload);
  });

  it('read a timestamptz of an outbox event without an offset as UTC, and refuse a text column', async (t) => {
    setVariable(t, 'TZ', 'Asia/Shanghai');
    const route = (column: string) =>
      run(outboxCase({ 'table.field.event.timestamp': column }, { [column]: '2023-11-14T22:13:20' }));
    assert.equal(((await route('zoned')) as string[]).at(-1), 'partition=null timestamp=1700000000000');
    await assert.rejects(route('type'), /a timestamp or a timestamptz/);
  });

  it('route outbox events with a timestamptz column and old option names, and drop truncate events', async () => {
    const config = { 'table.field.event.timestamp': 'zoned', 'table.field.event.payload.id': 'type' };
    const result = (await run(outboxCase(config))) as string[];
    assert.equal(JSON.parse(result[1] ?? '').payload, 'Paid');
    assert.equal(result.at(-1), 'partition=null timestamp=1700000000456');
    assert.equal(await run(outboxCase({}, {}, 't')), 'dropped');
    await assert.rejects(
      run(outboxCase({ 'debezium.op.invalid.behavior': 'fatal' }, {}, 'u')),
      /was updated/,
    );
    const skipping = { 'debezium.op.invalid.behavior': 'fatal', 'table.op.invalid.behavior': 'warn' };
    assert.equal(await run(outboxCase(skipping, {}, 'u')), 'dropped');
    assert.deepEqual(await run(outboxCase({ ...config, ...skipping })), result);
  });
});
