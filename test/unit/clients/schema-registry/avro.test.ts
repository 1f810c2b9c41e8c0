import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { avroFormat } from '../../../../src/formats/avro/registry/index.ts';
import { avroPairs } from '../../../support/avro-pairs.ts';
import { compiled } from '../../../support/compiled-schema.ts';

const LOGICAL = { logicalTypes: true };
const record = (fields: object[], name = 'R') => ({ type: 'record', name, fields });
const holding = (type: unknown, more = {}) => record([{ name: 'a', type, ...more }]);
const avro = (type: unknown) => compiled('AVRO', holding(type));
const long = (logicalType: string) => ({ type: 'long', logicalType });
const decimal = (scale = 2, precision = 30) => ({ type: 'bytes', logicalType: 'decimal', precision, scale });
const fixed = (size: number, more = {}) => ({ type: 'fixed', name: 'F', size, ...more });
const symbols = (...list: string[]) => ({ type: 'enum', name: 'E', symbols: list });
const DATE = { type: 'int', logicalType: 'date' };
const UUID = '00112233-4455-6677-8899-aabbccddeeff';

describe('Avro schemas that a registry holds', () => {
  test("a client accepts avsc's anonymous types and absolute names, and ignores malformed aliases", () => {
    const anonymous = (type: unknown) => ({ type: 'record', fields: [{ name: 'a', type }] });
    for (const [schema, value, name] of [
      [anonymous(anonymous(['string', { type: 'enum', symbols: ['A'] }])), { a: { a: { enum: 'A' } } }],
      [{ ...holding('int', { aliases: 'b' }), aliases: null }, { a: 1 }, 'R'],
      [{ ...holding(['null', '.n.R']), namespace: 'n' }, { a: { a: null } }, 'n.R'],
    ] as const) {
      const parsed = compiled('AVRO', schema);
      assert.deepEqual(parsed.decode(parsed.encode(value)), { schemaId: 1, type: 'AVRO', name, value });
    }
  });

  test('a field is not replaced by its default because another field has its name as an alias', () => {
    const [a, b] = ['a', 'b'].map((name) => ({ name, type: 'int', default: 0 }));
    const writer = compiled('AVRO', record([{ ...a }, { ...b }]));
    const readerSchema = record([{ ...a, aliases: ['b'] }, { ...b }]);
    assert.deepEqual(writer.decode(writer.encode({ a: 1, b: 2 }), { readerSchema }).value, { a: 1, b: 2 });
  });

  test('names and unused defaults are not validated', () => {
    for (const [schema, value] of [
      [
        record([{ name: 'länge', type: symbols('GRÜN'), aliases: ['a b'] }], 'shop-db.1a.R'),
        { länge: 'GRÜN' },
      ],
      [holding({ ...symbols('A'), default: 'B' }), { a: 'A' }],
      [holding([symbols('A'), record([{ name: 'b', type: { type: 'E' } }], 'n.In')]), { a: { b: 'A' } }],
      [holding([{ type: 'array', items: 'E' }, symbols('A')]), { a: ['A'] }],
      ['// one\n{"type": "string", /* two */ "doc": "//"}', 'a'],
    ] as const) {
      const parsed = compiled('AVRO', schema);
      assert.deepEqual(parsed.decode(parsed.encode(value)).value, value);
    }
  });

  test('references may define one type twice, but not differently', () => {
    const using = (name: string, symbol: string) => ({
      name,
      text: JSON.stringify(record([{ name: 'a', type: symbols(symbol) }], name)),
    });
    assert.ok(
      compiled('AVRO', ['Car', 'Bus'], [using('Car', 'A'), using('Bus', 'A')]).encode({ Bus: { a: 'A' } }),
    );
    assert.throws(
      () => compiled('AVRO', ['Car', 'Bus'], [using('Car', 'A'), using('Bus', 'B')]),
      /E has two different/,
    );
  });
});

test('inherited getters are encoded in every format', () => {
  class Base {
    get cents() {
      return 1999;
    }
  }
  class Payment extends Base {}
  for (const schema of [
    compiled('AVRO', record([{ name: 'cents', type: ['null', 'int'], default: null }])),
    compiled('AVRO', { type: 'map', values: 'int' }),
    compiled('PROTOBUF', 'syntax = "proto3"; message A { int32 cents = 1; }'),
    compiled('JSON', { properties: { cents: { type: 'integer' } } }),
  ])
    assert.deepEqual(schema.decode(schema.encode(new Payment())).value, { cents: 1999 }, schema.text);
});

describe('Avro logical types', () => {
  test('are converted only with the option, and displayed', () => {
    const duration = { months: 1, days: 2, milliseconds: 3 };
    for (const [type, underlying, value] of [
      [decimal(), Buffer.of(0x30, 0x39), '123.45'],
      [fixed(2, { logicalType: 'decimal', precision: 4, scale: 3 }), Buffer.of(255, 255), '-0.001'],
      [{ type: 'bytes', logicalType: 'big-decimal' }, Buffer.of(2, 15, 2), '1.5'],
      [['null', long('timestamp-millis')], 1, new Date(1)],
      [long('timestamp-micros'), -1, '1969-12-31T23:59:59.999999Z'],
      [long('timestamp-nanos'), 2n ** 63n - 1n, '2262-04-11T23:47:16.854775807Z'],
      [long('local-timestamp-millis'), 0, '1970-01-01T00:00:00.000'],
      [DATE, -1, '1969-12-31'],
      [long('time-micros'), 61_000_001, '00:01:01.000001'],
      [fixed(16, { logicalType: 'uuid' }), Buffer.from(UUID.replaceAll('-', ''), 'hex'), UUID],
      [fixed(12, { logicalType: 'duration' }), Buffer.from('010000000200000003000000', 'hex'), duration],
      // Out of range, invalid or unknown.
      [['null', long('timestamp-millis')], 2 ** 53 - 1, 2 ** 53 - 1],
      [long('time-micros'), -1, -1],
      [long('date'), 1, 1],
      [long('other'), 1, 1],
    ] as const) {
      const schema = avro(type);
      const bytes = schema.encode({ a: underlying });
      assert.deepEqual(schema.decode(bytes).value, { a: underlying });
      assert.deepEqual(schema.decode(bytes, LOGICAL).value, { a: value });
      assert.deepEqual(schema.encode({ a: value }, LOGICAL), bytes);
      assert.equal(schema.display(bytes).json, JSON.stringify({ a: value }));
      assert.deepEqual(schema.encodeJson(schema.display(bytes).json, LOGICAL), bytes);
    }
  });

  test('accept other exact forms', () => {
    for (const [type, given, value] of [
      [['null', decimal()], 19.9, '19.90'],
      [decimal(), '1.2300e2', '123.00'],
      [['null', long('timestamp-micros')], new Date(1), '1970-01-01T00:00:00.001000Z'],
      [long('timestamp-millis'), '1970-01-01T01:30+01:30', new Date(0)],
      [DATE, new Date(0), '1970-01-01'],
    ] as const)
      assert.deepEqual(avro(type).decode(avro(type).encode({ a: given }, LOGICAL), LOGICAL).value, {
        a: value,
      });
    const schema = avro(['null', decimal()]);
    const bytes = schema.encodeJson('{"a": 12345678901234567890.12}', LOGICAL);
    assert.equal(schema.display(bytes).json, '{"a":"12345678901234567890.12"}');
  });

  test('never round', () => {
    for (const [type, value, message] of [
      [decimal(), 0.1 + 0.2, /a has more than 2 decimal places/],
      [decimal(), '1e-999999999', /decimal places/],
      [decimal(), '1e999999999', /more than 28 digits before/],
      [decimal(2, 4), '100', /more than 2 digits before/],
      [decimal(), 2 ** 60, /must be a decimal/],
      [long('timestamp-millis'), '2025-01-01T00:00:00.0001Z', /more than 3 decimal places/],
      [long('timestamp-millis'), '2025-01-01T00:00:00', /such as "2025/],
      [long('timestamp-millis'), new Date(Number.NaN), /must be a timestamp-millis/],
      [long('timestamp-nanos'), '2300-01-01T00:00:00Z', /64 bits/],
      [long('local-timestamp-millis'), new Date(0), /must be a local-timestamp-millis/],
      [DATE, new Date(1), /must be a date/],
      [DATE, '2025-02-30', /must be a date/],
      [{ type: 'string', logicalType: 'uuid' }, 'x', /must be a uuid/],
    ] as const)
      assert.throws(() => avro(type).encode({ a: value }, LOGICAL), { code: 'INVALID_VALUE', message });
  });
});

describe('Avro for people', () => {
  test('a union names its branch only if the value does not imply it', () => {
    for (const [type, value, json] of [
      [['null', 'string'], 'x', '"x"'],
      [['null', 'float'], 0.1, '0.1'],
      [['null', 'long'], 2n ** 60n, '"1152921504606846976"'],
      [['string', 'long'], 2n ** 60n, '{"long":"1152921504606846976"}'],
      [['string', decimal()], Buffer.of(1), '{"bytes":"0.01"}'],
      [['null', { type: 'map', values: 'int' }], { map: 1 }, '{"map":{"map":1}}'],
    ] as const) {
      const schema = avro(type);
      const bytes = schema.encode({ a: value });
      assert.equal(schema.display(bytes).json, `{"a":${json}}`);
      assert.deepEqual(schema.encodeJson(`{"a":${json}}`, LOGICAL), bytes);
    }
  });

  test('a sample is valid, and shows optional parts', () => {
    assert.equal(avro(['null', { type: 'array', items: DATE }]).sample(), '{"a":["2025-01-31"]}');
    assert.equal(avro(['R', 'int']).sample(), '{"a":0}');
    assert.throws(() => avro('R').sample(), { code: 'INVALID_SCHEMA', message: /no finite value/ });
    for (const { writer } of avroPairs(200).filter(
      (pair) => /Order|Json|Team/.test(pair.writer) && !pair.writer.includes('[]'),
    )) {
      const schema = compiled('AVRO', writer);
      let sample: string;
      try {
        sample = schema.sample();
      } catch (error) {
        assert.match(String(error), /no finite value/);
        continue;
      }
      assert.equal(schema.display(schema.encodeJson(sample, LOGICAL)).json, sample);
    }
  });
});

describe('Avro reader schemas', () => {
  const read = (writer: unknown, value: unknown, readerSchema: object) =>
    avro(writer).decode(avro(writer).encode({ a: value }, LOGICAL), { readerSchema, ...LOGICAL }).value;

  test('apply aliases, promotions and defaults', () => {
    const reader = record([
      { name: 'b', type: ['null', 'double'], aliases: ['a'] },
      { name: 'c', type: fixed(2, { logicalType: 'decimal', precision: 4, scale: 1 }), default: '\0' },
      { name: 'd', type: ['int', 'double'], default: 1.5 },
    ]);
    assert.deepEqual(read('int', 1, reader), { b: 1, c: '0.0', d: { double: 1.5 } });
    assert.deepEqual(read('int', 1, compiled('AVRO', record([]))), {});
    assert.deepEqual(read(symbols('A', 'B'), 'B', holding({ ...symbols('A'), default: 'A' })), { a: 'A' });
  });

  test('keep the meaning of a value whose scale or unit changes', () => {
    assert.deepEqual(read(decimal(2), '1.50', holding(decimal(3))), { a: '1.500' });
    assert.deepEqual(read(long('timestamp-micros'), 1000, holding(long('timestamp-millis'))), {
      a: new Date(1),
    });
    assert.throws(
      () => read(decimal(2), '1.55', holding(decimal(1))),
      /a is a decimal .* more than 1 decimal places/,
    );
    assert.throws(() => read(DATE, 1, holding(long('timestamp-millis'))), /another meaning/);
  });

  test('report the field that cannot be read, and distinguish a bad record from a bad option', () => {
    assert.throws(() => read('long', 1, holding('int')), {
      code: 'INVALID_RECORD',
      message: /a is long, but/,
    });
    assert.throws(() => read('int', 1, record([{ name: 'b', type: 'int' }])), /b is missing/);
    assert.throws(() => read('int', 1, holding('Missing')), { code: 'INVALID_ARGUMENT' });
    const json = compiled('JSON', {});
    assert.throws(() => json.decode(json.encode(1), { readerSchema: '"int"' }), { code: 'INVALID_ARGUMENT' });
  });
});

describe("the registry's Avro format", () => {
  const parse = (schema: object, isStored = false) => avroFormat.parse(JSON.stringify(schema), [], isStored);

  test('an incompatibility names the field, also within a union', () => {
    const order = (type: string) =>
      parse(holding({ type: 'array', items: ['null', record([{ name: 'price', type }], 'Line')] }));
    assert.deepEqual(avroFormat.incompatibilities(order('int'), order('long')), [
      {
        type: 'MISSING_UNION_BRANCH',
        path: '/fields/0/type/items/1',
        message: "The field 'a.price' is long in the writer schema, which cannot be read as int",
      },
    ]);
  });

  test('shared types and recursive defaults take little time', () => {
    const doubling = (type: string) =>
      Array.from({ length: 60 }).reduce<object>(
        (inner, _, at) =>
          record(
            [
              { name: 'a', type: inner, default: {} },
              { name: 'b', type: at ? `T${at}` : 'R', default: {} },
            ],
            `T${at + 1}`,
          ),
        holding(type, { default: 1 }),
      );
    assert.equal(avroFormat.incompatibilities(parse(doubling('int')), parse(doubling('long'))).length, 1);
  });

  test('only new schemas are validated, and never their namespace or defaults', () => {
    assert.throws(() => parse(record([], 'a-b')), /"a-b" is not a valid name/);
    assert.ok(parse(record([], 'a-b'), true));
    assert.match(avroFormat.canonical(parse(holding('string', { default: null }))), /"default":null/);
    assert.ok(parse(record([], 'shop-db.R')));
  });

  test('referenced types are written by name, unless resolved', () => {
    const referred = [{ name: 'E', text: JSON.stringify(symbols('A')) }];
    const schema = avroFormat.parse(
      '{"z": 1, "items": "E", "type": "array", "b": {"y": 1, "x": 2}}',
      referred,
      false,
    );
    assert.equal(avroFormat.canonical(schema), '{"type":"array","items":"E","z":1,"b":{"y":1,"x":2}}');
    assert.equal(avroFormat.normalized(schema), '{"type":"array","items":"E","b":{"x":2,"y":1},"z":1}');
    assert.match(avroFormat.formatted?.(schema, 'resolved') ?? '', /"items":\{"type":"enum"/);
  });

  test('an alias without a namespace keeps its meaning in the stored text', () => {
    assert.match(
      avroFormat.canonical(parse({ ...record([], 'n.R'), aliases: ['.Old', 'n.B'] })),
      /\[".Old","B"\]/,
    );
  });
});

test('the error for a value that needs the conversion of a logical type names logicalTypes: true', () => {
  for (const [type, a] of [
    [long('timestamp-millis'), new Date(0)],
    [['null', long('timestamp-micros')], new Date(0)],
    [DATE, '2025-01-31'],
    [decimal(), '19.90'],
  ]) {
    assert.throws(() => avro(type).encode({ a }), /a must be .*set logicalTypes: true/);
    assert.doesNotThrow(() => avro(type).encode({ a }, LOGICAL));
  }
  assert.throws(() => avro('long').encode({ a: new Date(0) }), /as a bigint$/);
  assert.throws(() => avro(long('timestamp-millis')).encode({ a: 0.5 }), /as a bigint$/);
});
