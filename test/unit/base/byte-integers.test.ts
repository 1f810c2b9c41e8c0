import assert from 'node:assert/strict';
import { it } from 'node:test';
import { ByteReader } from '../../../src/base/byte-reader.ts';
import { ByteWriter } from '../../../src/base/byte-writer.ts';
import { MalformedError } from '../../../src/base/malformed-error.ts';

const BOUNDARIES = [1, 7, 8, 15, 16, 31, 32, 52].flatMap((bits) =>
  [-1, 0, 1].flatMap((step) => [step + 2 ** bits, step - 2 ** bits]),
);

for (const type of ['int8', 'uint8', 'int16', 'uint16', 'int32', 'uint32', 'int64'] as const) {
  it(`${type} is big-endian, and refuses values out of range and truncated input`, () => {
    const bits = Number(type.replace(/\D+/, ''));
    const min = type.startsWith('u') ? 0 : -(2 ** (bits - 1));
    for (const value of [0, ...BOUNDARIES]) {
      const writer = new ByteWriter(1);
      if (value < min || value >= min + 2 ** bits) {
        assert.throws(() => writer[type](value), RangeError);
        continue;
      }
      writer[type](value);
      const bytes = writer.toBuffer();
      assert.equal(BigInt(`0x${bytes.toString('hex')}`), BigInt.asUintN(bits, BigInt(value)));
      assert.equal(new ByteReader(bytes)[type](), value);
      assert.throws(() => new ByteReader(bytes, 1, 100)[type](), MalformedError);
    }
  });
}
