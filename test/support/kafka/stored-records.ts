import fc from 'fast-check';
import { toInt64 } from '../../../src/base/int64.ts';
import { timestampFields } from '../../../src/clients/kafka/common/timestamp-fields.ts';

const text = fc.oneof(
  fc.string({ unit: 'binary' }),
  fc.string({ unit: fc.constantFrom(...'{}[]",:\\ \r\n\0\ufeff\u2028', 'null') }),
  fc.json({ maxDepth: 1 }),
  fc.string({ unit: fc.constantFrom(...`'''=+-@＝;,"\t\r\n \u200ba`) }),
  fc.constantFrom('1.5E+10', '1,8E+18', '18000000000000000007', '007', 'value'),
);
const bytes = fc.oneof(
  fc.constant(null),
  text.map((one) => Buffer.from(one)),
  fc.uint8Array().map((one) => Buffer.from(one)),
);
const header = fc
  .tuple(fc.oneof(fc.constantFrom('', 'repeated', '__proto__'), text), bytes)
  .map(([key, value]) => ({ key, value }));
const timestamp = fc.oneof(...[8n, 41n, 53n, 62n].map((bits) => fc.bigInt(0n, 2n ** bits)));

/** Arbitrary records for partitions 0 to 2, with nulls, binary data, formulas, repeated headers and timestamps of any size. */
export const storedRecords = fc
  .tuple(fc.nat(2), timestamp, bytes, bytes, fc.array(header, { maxLength: 4 }))
  .map(([partition, time, key, value, headers]) => ({
    partition,
    key,
    value,
    headers,
    ...timestampFields(toInt64(time)),
  }));
