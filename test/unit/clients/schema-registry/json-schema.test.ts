import assert from 'node:assert/strict';
import { test } from 'node:test';
import { compiled } from '../../../support/compiled-schema.ts';

const string = { type: 'string' };
const recent = (rest: object) => ({ $schema: 'https://json-schema.org/draft/2020-12/schema', ...rest });
const place = JSON.stringify({ $id: 'urn:shop:place', ...string });
const REFERRED = [
  { name: 'place.json', text: place },
  { name: '../common/place.json', text: place },
  {
    name: 'count.json',
    text: '{"$schema":"http://json-schema.org/draft-04/schema#","minimum":0,"exclusiveMinimum":true}',
  },
];

test('JSON Schema validation accepts the first value and rejects the second', () => {
  const list = { $id: 'list', items: { $dynamicRef: '#item' }, $defs: { any: { $dynamicAnchor: 'item' } } };
  const table: [object, unknown, unknown][] = [
    [{ multipleOf: 0.01 }, 19.99, 0.015],
    [{ multipleOf: 1e-8 }, 0.00000007, 1e-9],
    [{ multipleOf: 1.1 }, 3.3, 1e21],
    [{ pattern: '^[a-z ]{1,2000}$' }, 'a'.repeat(2000), 'a'.repeat(2001)],
    [{ pattern: '^a{1500,}$' }, 'a'.repeat(1500), 'a'.repeat(1499)],
    [{ pattern: '^.{1,1000000}$' }, 'a', '\r'],
    [{ pattern: '^([a-z]{1,63}\\.){1,20}[a-z]+$' }, `${'ab.'.repeat(20)}c`, `${'ab.'.repeat(21)}c`],
    [{ pattern: '^\\s[^\\s][\\S]$' }, '\u00a0a😀', ' \u2003a'],
    [{ pattern: '^\\p{Letter}\\p{Script=Greek}\\p{Alnum}$' }, 'éβ1', 'éb1'],
    [{ pattern: '^\\p{^L}\\Qa.' }, '1a.', '1ab'],
    // Pydantic's Decimal, and a password rule.
    [{ pattern: '^(?!^[-+.]*$)[+-]?0*\\d*\\.?\\d*$' }, '-1.5', '-.'],
    [{ pattern: '^(?=.*\\d|x)(?!.*\\s).{3,}$' }, 'ab1', 'axb'],
    // An alias in a TypeBox module.
    [{ $defs: { A: { $id: 'A', ...string }, B: { $id: 'B', $ref: 'A' } }, $ref: 'B' }, 'a', 1],
    [{ nullable: true, allOf: [string] }, 'a', 1],
    [{ nullable: true, ...string }, null, 1],
    [
      {
        items: [
          { $id: '#/a', ...string },
          { $id: '#/a', type: 'number' },
        ],
      },
      ['a', 1],
      ['a', 'b'],
    ],
    [{ items: [{ $ref: 'place.json' }, { $ref: '../common/place.json' }] }, ['a', 'b'], ['a', 1]],
    [{ $ref: 'count.json' }, 1, 0],
    [{ $ref: 'place.json', maxLength: 1 }, 'a', 'long'],
    [recent({ $ref: 'place.json', maxLength: 1 }), 'a', 'long'],
    [{ $ref: 'http://json-schema.org/draft-07/schema#' }, string, { type: 1 }],
    [recent({ $ref: 'list', $defs: { list, item: { $dynamicAnchor: 'item', ...string } } }), ['a'], [1]],
    [recent({ contains: string, unevaluatedItems: false }), ['a'], ['a', 1]],
    [recent({ if: { properties: { a: string } }, unevaluatedProperties: false }), { a: 'a' }, { a: 1 }],
    [
      { uniqueItems: true },
      [1, '1'],
      [
        { a: 1, b: 2 },
        { b: 2, a: 1 },
      ],
    ],
    [{ required: ['toString'] }, { toString: 1 }, {}],
  ];
  for (const [rules, valid, invalid] of table) {
    const schema = compiled('JSON', rules, REFERRED);
    assert.deepEqual(schema.decode(schema.encode(valid)).value, valid);
    assert.throws(() => schema.encode(invalid), { code: 'INVALID_VALUE' }, JSON.stringify(rules));
  }
});

test("a recursive union is validated in linear time, whatever the order of the value's keys", () => {
  const branch = (kind: string) => ({ properties: { kind: { const: kind }, child: { $ref: '#' } } });
  const schema = compiled('JSON', { anyOf: [...'abcd'].map(branch) });
  const tree = (kind: string) =>
    Array.from({ length: 30 }).reduce<object>((child) => ({ child, kind: 'd' }), { kind });
  schema.encode(tree('a'));
  assert.throws(() => schema.encode(tree('e')), /child\/kind must be equal/);
});

test("a value can be nested as deeply as Java's Jackson allows", () => {
  const schema = compiled('JSON', { properties: { next: { anyOf: [{ type: 'null' }, { $ref: '#' }] } } });
  const json = `${'{"next":'.repeat(1000)}null${'}'.repeat(1000)}`;
  assert.equal(schema.decodeJson(schema.encodeJson(json)).json, json);
});

test('a long unterminated pattern is rejected in linear time', () => {
  const schema = compiled('JSON', { pattern: `(${'[a'.repeat(100_000)}` });
  const start = process.cpuUsage();
  assert.throws(() => schema.encode('a'), { code: 'INVALID_SCHEMA' });
  assert.ok(process.cpuUsage(start).user < 2_000_000);
});

test('JSON Schema serialization reads the getters that the schema declares', () => {
  class Payment {
    get cents() {
      return 1999;
    }
    get secret() {
      return 'x';
    }
  }
  class Refund extends Payment {}
  const written = (rules: object, value: unknown) => {
    const schema = compiled('JSON', rules);
    return schema.display(schema.encode(value)).json;
  };
  const payment = { properties: { cents: { type: 'integer' } } };
  assert.equal(written(payment, new Payment()), '{"cents":1999}');
  const nested = {
    properties: { all: { items: { oneOf: [{ $ref: '#/definitions/payment' }] } } },
    definitions: { payment },
  };
  assert.equal(written(nested, { all: [new Refund()] }), '{"all":[{"cents":1999}]}');
  assert.equal(written({}, new Payment()), '{"cents":1999,"secret":"x"}');
  assert.throws(() => written({}, { tags: new Set(['a']) }), /a Set in the property tags/);
});

test('the sample of a JSON Schema is valid', () => {
  const properties = {
    id: { ...string, pattern: '^[A-Z]{2}-\\d+$', minLength: 6 },
    at: { ...string, format: 'date-time' },
    price: { type: 'number', exclusiveMinimum: 0, multipleOf: 0.01 },
    note: { oneOf: [{ type: 'null' }, { $ref: 'place.json' }] },
    tags: { type: 'array', items: { enum: ['a', 'b'] }, minItems: 2, uniqueItems: true },
    parent: { $ref: '#' },
    next: { oneOf: [{ type: 'null' }, { $ref: '#' }] },
  };
  const schema = compiled('JSON', { type: 'object', properties, required: ['id', 'next'] }, REFERRED);
  const { next: _, ...sample } = JSON.parse(schema.sample());
  assert.deepEqual(sample, {
    id: 'AA-111',
    at: '2024-01-31T12:00:00Z',
    price: 0.01,
    note: 'text',
    tags: ['a', 'b'],
  });
  schema.encodeJson(schema.sample(), { logicalTypes: true });
  const endless = { type: 'object', properties: { a: { $ref: '#' } }, required: ['a'] };
  assert.throws(() => compiled('JSON', endless).sample(), /no valid example/);
});

test('the keywords beside a $ref apply, unless the schema declares draft 4, 6 or 7', () => {
  const limited = {
    properties: { n: { $ref: '#/$defs/n', maximum: 10 } },
    $defs: { n: { type: 'integer' } },
  };
  const encode = (schema: object, n: unknown) => compiled('JSON', JSON.stringify(schema)).encode({ n });
  for (const schema of [limited, recent(limited)]) {
    encode(schema, 10);
    for (const n of [11, 'a']) assert.throws(() => encode(schema, n), { code: 'INVALID_VALUE' });
  }
  for (const draft of [4, 6, 7])
    encode({ $schema: `http://json-schema.org/draft-0${draft}/schema#`, ...limited }, 11);
});
