import assert from 'node:assert/strict';
import { it } from 'node:test';
import { ByteWriter } from '../../../src/base/byte-writer.ts';
import { parseAvro } from '../../../src/formats/avro/avro-parser.ts';
import { AvroWriter } from '../../../src/formats/avro/avro-writer.ts';
import { AVRO_JSON, LOGICAL_VALUE, VALUE } from '../../../src/formats/avro/forms.ts';
import { Budget } from '../../../src/formats/common/format.ts';

const TIMESTAMP = { type: 'long', logicalType: 'timestamp-millis' };
const DECIMAL = { type: 'bytes', logicalType: 'decimal', precision: 4 };
const LONG = 'a whole number of 64 bits';
const conversionTo = (name: string) => `to convert it to a ${name}, set logicalTypes: true`;

it("AvroWriter's errors give only the hints that apply to the value and its representation", () => {
  const date = new Date(0);
  for (const [schema, value, form, expected] of [
    [TIMESTAMP, date, VALUE, `${LONG}, beyond 2^53 as a bigint: ${conversionTo('timestamp-millis')}`],
    [TIMESTAMP, 0.5, VALUE, `${LONG}, beyond 2^53 as a bigint`],
    [TIMESTAMP, 'today', AVRO_JSON, LONG],
    ['long', date, VALUE, `${LONG}, beyond 2^53 as a bigint`],
    [DECIMAL, '19', VALUE, `a Buffer: ${conversionTo('decimal with scale 0')}`],
    [DECIMAL, 19, AVRO_JSON, 'a string with a character up to \\u00ff for each byte'],
    [['null', TIMESTAMP], date, VALUE, `one of null, long: ${conversionTo('timestamp-millis')}`],
    [['null', 'int', DECIMAL], date, LOGICAL_VALUE, 'one of null, int, bytes, written { "name": value }'],
  ] as const) {
    const budget = new Budget(100);
    budget.renew();
    const { root } = parseAvro(JSON.stringify(schema), []);
    assert.throws(() => new AvroWriter(new ByteWriter(), budget).write(root, value, form), {
      message: `it must be ${expected}`,
    });
  }
});
