import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { inspect } from 'node:util';
import protobuf from 'protobufjs';
import { ByteReader } from '../../../../src/base/byte-reader.ts';
import { ByteWriter } from '../../../../src/base/byte-writer.ts';
import { SimRandom } from '../../../../src/env/sim/sim-random.ts';
import { compileAvro } from '../../../../src/formats/avro/avro-format.ts';
import { parseAvro } from '../../../../src/formats/avro/avro-parser.ts';
import { AvroReader } from '../../../../src/formats/avro/avro-reader.ts';
import { AvroWriter } from '../../../../src/formats/avro/avro-writer.ts';
import { LOGICAL_VALUE, VALUE } from '../../../../src/formats/avro/forms.ts';
import { Budget } from '../../../../src/formats/common/format.ts';
import { compileJsonSchema } from '../../../../src/formats/json/json-format.ts';
import { loadSchema } from '../../../../src/formats/json/load-schema.ts';
import { stringify } from '../../../../src/formats/json/stringify.ts';
import { checkMessage } from '../../../../src/formats/protobuf/check-message.ts';
import { valueOfMessage } from '../../../../src/formats/protobuf/message-value.ts';
import { parseProto } from '../../../../src/formats/protobuf/proto-file.ts';
import { compileProtobuf } from '../../../../src/formats/protobuf/protobuf-format.ts';
import { compiled } from '../../../support/compiled-schema.ts';
import { sweepSize } from '../../../support/seeds.ts';

const CASES = sweepSize(1500, 400);

class WithGetter {
  get n() {
    return 7;
  }
}

const NUMBERS = [
  0,
  -0,
  1,
  -1,
  1.5,
  2 ** 31,
  2 ** 32,
  -(2 ** 48),
  2 ** 53 - 1,
  2 ** 53,
  1e39,
  Number.NaN,
  5n,
  2n ** 63n,
];
const TEXTS = ['', 'A', 'toString', 'é\ud800', 'x'.repeat(63), 'x'.repeat(64), 'é'.repeat(300)];
const OBJECTS = [[], [1], new Array(1), {}, { n: 1 }, { int: 1 }, { string: 'a' }, Object.create(null)];
const INSTANCES = [new Date(5), new Map(), Buffer.of(1, 2), new WithGetter(), { toJSON: () => 1 }];
const HIDDEN = Object.defineProperty({}, 'n', { value: 1 });
const ODD_VALUES = [undefined, null, true, HIDDEN, ...NUMBERS, ...TEXTS, ...OBJECTS, ...INSTANCES];

/** Copies a value, and occasionally replaces, omits, adds or reorders its parts. */
function mutated(value: unknown, random: SimRandom): unknown {
  const isDue = () => random.below(40) === 0;
  const odd = () => ODD_VALUES[random.below(ODD_VALUES.length)];
  if (isDue()) return odd();
  if (Array.isArray(value)) return value.map((each) => mutated(each, random));
  if (value?.constructor !== Object) return value;
  const entries = Object.entries(value)
    .filter(() => !isDue())
    .map(([key, each]) => [key, mutated(each, random)]);
  if (isDue()) entries.push(['extra', odd()]);
  return Object.fromEntries(isDue() ? entries.reverse() : entries);
}

function damaged(bytes: Buffer, random: SimRandom): Buffer {
  const copy = Buffer.from(bytes);
  if (copy.length > 0 && random.below(2) === 0) copy[random.below(copy.length)] = random.below(256);
  return copy;
}

function written(write: (writer: ByteWriter) => void): Buffer {
  const writer = new ByteWriter(1);
  write(writer);
  return writer.toBuffer();
}

/** Asserts the same result, with the same order of keys, or the same error. Returns the result. */
function same<T>(actual: () => T, expected: () => T): T | undefined {
  const [a, b] = [actual, expected].map((work) => {
    try {
      return { result: work() };
    } catch (error) {
      return { message: (error as Error).message };
    }
  });
  assert.deepEqual(a, b);
  if (!Buffer.isBuffer(a?.result)) assert.equal(inspect(a, { depth: 9 }), inspect(b, { depth: 9 }));
  return a?.result;
}

function assertBothOutcomes(accepted: number): void {
  assert.ok(accepted > CASES / 10 && accepted < CASES * 0.9, `${accepted} values were accepted`);
}

const nested = (depth: number, wrap: (inner: unknown) => unknown, innermost: unknown): unknown =>
  Array.from({ length: depth }).reduce(wrap, innermost);

describe('generated Avro code', () => {
  const record = (name: string, types: object, defaults: Record<string, unknown> = {}) => ({
    type: 'record',
    name,
    fields: Object.entries(types).map(([field, type]) => ({ name: field, type, default: defaults[field] })),
  });

  function comparison(schema: object, maxValues: number) {
    const text = JSON.stringify(schema);
    const [format, { root }, budget] = [
      compileAvro(text, [], maxValues),
      parseAvro(text, []),
      new Budget(maxValues),
    ];
    return (value: unknown, logicalTypes = false, change = (bytes: Buffer) => bytes): boolean => {
      const form = logicalTypes ? LOGICAL_VALUE : VALUE;
      budget.renew();
      const bytes = same(
        () => written((writer) => format.write(writer, value, { logicalTypes })),
        () => written((writer) => new AvroWriter(writer, budget).write(root, value, form)),
      );
      if (bytes === undefined) return false;
      const changed = change(bytes);
      budget.renew();
      same(
        () => format.read(new ByteReader(changed), { logicalTypes }).value,
        () => {
          const reader = new ByteReader(changed);
          const result = new AvroReader(reader, budget, form).read(root);
          if (reader.remaining > 0) throw new Error(`${reader.remaining} bytes are left after its end`);
          return result;
        },
      );
      return true;
    };
  }

  const time = { type: 'long', logicalType: 'timestamp-millis' };
  const schema = record(
    'R',
    {
      toString: ['null', 'string'],
      flag: 'boolean',
      long: 'long',
      float: 'float',
      bytes: 'bytes',
      state: { type: 'enum', name: 'E', symbols: ['A', 'B'] },
      time: ['null', time, 'string'],
      list: { type: 'array', items: record('Item', { n: 'int' }, { n: 3 }) },
      map: { type: 'map', values: ['double', 'null', 'Item'] },
      ambiguous: ['int', 'long', 'string', 'Item'],
      odd: record('Odd', { ['__proto__']: 'int', ['n'.repeat(70)]: 'null' }),
    },
    { toString: null, long: 9 },
  );
  const value = {
    toString: 'text',
    flag: true,
    long: 1_700_000_000_000,
    float: 0.5,
    bytes: Buffer.of(1),
    state: 'B',
    time: 5,
    list: [{ n: 1 }, {}],
    map: { a: 1.5, ['__proto__']: null, c: { n: 2 } },
    ambiguous: { long: 4 },
    odd: { ['__proto__']: 1, ['n'.repeat(70)]: null },
  };

  test('has the results and errors of the interpreter', () => {
    const [compare, random] = [comparison(schema, 10_000), new SimRandom(1)];
    let accepted = 0;
    for (let at = 0; at < CASES; at++)
      if (compare(mutated(value, random), at % 2 === 0, (bytes) => damaged(bytes, random))) accepted++;
    assertBothOutcomes(accepted);
  });

  test('has the limit on values of the interpreter', () => {
    for (const note of [undefined, 'x'.repeat(600)]) {
      const results = Array.from({ length: 40 }, (_, max) =>
        comparison(schema, max)({ ...value, toString: note }),
      );
      assert.deepEqual([results[0], results.at(-1)], [false, true]);
    }
  });

  test('has the limit on depth of the interpreter', () => {
    const compare = comparison(record('Node', { next: ['null', 'Node'] }), 10_000);
    for (const depth of [249, 250, 251, 499, 500, 501])
      assert.equal(compare(nested(depth, (next) => ({ next }), null)), depth <= 500);
  });

  test('is not needed for a schema that is too large for it', () => {
    const names = Array.from({ length: 9000 }, (_, at) => `field${at}`);
    const compare = comparison(
      record('Wide', Object.fromEntries(names.map((name) => [name, 'int']))),
      10_000,
    );
    assert.ok(compare(Object.fromEntries(names.map((name, at) => [name, at]))));
  });

  test('is not needed for a union with thousands of branches', () => {
    const branches = Array.from({ length: 3000 }, (_, at) => record(`R${at}`, {}));
    assert.ok(comparison(branches, 100)({ R2999: {} }));
  });

  test('treats field names as text', () => {
    const names = ['"]; throw 1; //', '\\', '\u2028', '`', '*/', '0'];
    const compare = comparison(record('R', Object.fromEntries(names.map((name) => [name, 'int']))), 100);
    assert.ok(compare(Object.fromEntries(names.map((name, at) => [name, at]))));
  });

  test('a getter may encode another value, and later records do not overwrite earlier ones', () => {
    const one = compiled('AVRO', record('R', { n: 'int' }));
    const first = one.encode({ n: 1 });
    const second = one.encode({
      get n() {
        return one.encode({ n: 2 }).length;
      },
    });
    assert.deepEqual([one.decode(first).value, one.decode(second).value], [{ n: 1 }, { n: 6 }]);
  });
});

describe('the one-pass JSON Schema validation', () => {
  test('has the results, errors and limits of validating the text', () => {
    const item = { type: 'object', properties: { n: { type: 'integer', minimum: 0 } }, required: ['n'] };
    const schema = {
      definitions: { item },
      type: 'object',
      required: ['text', 'free'],
      additionalProperties: { type: 'number' },
      properties: {
        text: { type: ['string', 'null'], maxLength: 63 },
        state: { enum: ['A', 0, [1], { n: 1 }] },
        list: { type: 'array', minItems: 1, items: { $ref: '#/definitions/item' } },
        either: { anyOf: [{ type: 'null' }, { $ref: '#/definitions/item' }] },
        unique: { uniqueItems: true },
        counted: { minProperties: 1 },
        any: {},
      },
    };
    const value = {
      text: 'a',
      state: 'A',
      list: [{ n: 1 }, { n: 2, m: [1] }],
      either: { n: 1 },
      unique: [1, 0],
      counted: { a: 1 },
      any: [{}],
      free: 1,
    };
    const formats = [2, 3, 100, 100].map((max) => compileJsonSchema(JSON.stringify(schema), [], max));
    const [{ root }, random] = [loadSchema(schema, [], { appliesRefSiblings: true }), new SimRandom(2)];
    let accepted = 0;
    for (let at = 0; at < CASES; at++) {
      const [format, given, options] = [formats[at % 4], mutated(value, random), { validate: at % 7 > 0 }];
      const bytes = same(
        () => written((writer) => format?.write(writer, given, options)),
        () =>
          written((writer) =>
            format?.writeJson(
              writer,
              stringify(given, () => root),
              options,
            ),
          ),
      );
      if (bytes !== undefined) accepted++;
    }
    assertBothOutcomes(accepted);
  });

  test('decoding skips a byte order mark, keeps a replacement character and rejects invalid UTF-8', () => {
    const decode = (hex: string) => compiled('JSON', {}).decode(Buffer.from(`0000000001${hex}`, 'hex')).value;
    assert.deepEqual([decode('efbbbf31'), decode('22efbfbd22')], [1, '\ufffd']);
    assert.throws(() => decode('22ff22'), /not valid/);
  });
});

describe('generated Protobuf code', () => {
  const fields = `optional string toString = 1; optional uint32 small = 2; optional sint64 signed = 3;
    optional fixed64 unsigned = 4; optional float real = 5; optional bytes data = 6; optional E state = 7;
    repeated Item list = 8; repeated int64 longs = 9; map<int32, Item> map = 10;
    oneof choice { bool flag = 11; double extra = 12; } optional google.protobuf.Timestamp time = 13; optional M next = 14;`;
  const value = {
    toString: 'a',
    small: 1,
    signed: -(2 ** 40),
    unsigned: 2n ** 64n - 1n,
    real: 0.5,
    data: Buffer.of(1),
    state: 'B',
    list: [{ n: 1 }],
    longs: [1, -1],
    map: { 1: { n: 2 } },
    flag: true,
    time: { seconds: 1 },
  };

  for (const syntax of ['proto2', 'proto3'])
    test(`has the results, errors and limits of the interpreter in ${syntax}`, () => {
      const text = `syntax = "${syntax}"; import "google/protobuf/timestamp.proto";
        message M { ${syntax === 'proto2' ? fields : fields.replaceAll('optional', '')} }
        message Item { ${syntax === 'proto2' ? 'required' : 'optional'} int32 n = 1; } enum E { A = 0; B = 1; }`;
      const [format, budget, random] = [
        compileProtobuf(text, [], 10_000),
        new Budget(10_000),
        new SimRandom(3),
      ];
      const type = parseProto(text, [], budget).messages[0]?.type ?? assert.fail();
      const compare = (given: unknown, logicalTypes: boolean): boolean => {
        const bytes = same(
          () => written((writer) => format.write(writer, given, { logicalTypes })).subarray(1),
          () => Buffer.from(type.encode(checkMessage(type, given, [], logicalTypes)).finish()),
        );
        if (bytes === undefined) return false;
        const changed = damaged(bytes, random);
        const input = Object.assign(protobuf.Reader.create(changed), { discardUnknown: false });
        budget.renew();
        same(
          () => format.read(new ByteReader(Buffer.concat([Buffer.of(0), changed])), { logicalTypes }).value,
          () => valueOfMessage(type, type.decode(input), logicalTypes),
        );
        return true;
      };
      let accepted = 0;
      for (let at = 0; at < CASES; at++) if (compare(mutated(value, random), at % 2 === 0)) accepted++;
      assertBothOutcomes(accepted);
      for (const depth of [99, 100, 101, 200, 201])
        compare(
          nested(depth, (next) => ({ next }), {}),
          false,
        );
    });
});

test('varlongs of every width equal their encoding as bigints', () => {
  for (let bits = 0; bits <= 53; bits++)
    for (const value of [
      2 ** bits - 1,
      -(2 ** bits) + 1,
      2 ** (bits % 53),
      -(2 ** (bits % 53)),
      -(2 ** (bits % 53)) - 1,
    ]) {
      const bytes = written((writer) => writer.varlong(value));
      assert.deepEqual(
        bytes,
        written((writer) => writer.varlong(BigInt(value))),
      );
      assert.equal(new ByteReader(bytes).varlong(), value);
    }
});
