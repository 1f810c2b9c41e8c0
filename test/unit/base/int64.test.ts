import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import fc from 'fast-check';
import { ByteReader } from '../../../src/base/byte-reader.ts';
import { ByteWriter } from '../../../src/base/byte-writer.ts';
import {
  addInt64,
  type Int64,
  readBigInt64,
  readInt64,
  readOffset,
  subtractInt64,
  toInt64,
  writeBigInt64,
  writeInt64,
} from '../../../src/base/int64.ts';
import { MalformedError } from '../../../src/base/malformed-error.ts';

const MAX = 2n ** 63n - 1n;
const int64 = fc.oneof(
  fc.bigInt({ min: -(2n ** 63n), max: MAX }),
  fc.bigInt({ min: -9n, max: 9n }),
  fc.bigInt({ min: 2n ** 53n - 4n, max: 2n ** 53n + 4n }),
);

function expectForm(value: Int64): void {
  const isSafe = Number.isSafeInteger(Number(value));
  assert.equal(typeof value, isSafe ? 'number' : 'bigint', `${value}`);
}

describe('an int64', () => {
  it('is a number up to 2^53 and a bigint beyond, and adds up as in Java', () => {
    fc.assert(
      fc.property(int64, int64, (a, b) => {
        for (const [value, exact] of [
          [toInt64(a), a],
          [addInt64(toInt64(a), toInt64(b)), a + b],
          [subtractInt64(toInt64(a), toInt64(b)), a - b],
        ] as const) {
          assert.equal(BigInt(value), BigInt.asIntN(64, exact));
          expectForm(value);
        }
      }),
    );
  });

  it('comes back from 8 bytes, and from a varint', () => {
    fc.assert(
      fc.property(int64, (exact) => {
        const value = toInt64(exact);
        const buffer = Buffer.alloc(8);
        writeInt64(buffer, 0, value);
        assert.equal(buffer.readBigInt64BE(), exact);
        assert.equal(readInt64(buffer, 0), value);
        const writer = new ByteWriter(1);
        writer.int64(value);
        writer.varlong(value);
        const reader = new ByteReader(writer.toBuffer());
        assert.deepEqual([reader.exactInt64(), reader.varlong(), reader.remaining], [value, value, 0]);
      }),
    );
  });

  it('is no offset beyond 2^53', () => {
    const buffer = Buffer.alloc(8);
    writeInt64(buffer, 0, 2n ** 53n);
    assert.throws(() => readOffset(buffer, 0), MalformedError);
  });
});

it('bigints are read and written as buffers do it, and refused beyond 64 bits', () => {
  const [ours, theirs] = [Buffer.alloc(9), Buffer.alloc(9)];
  fc.assert(
    fc.property(int64, (value) => {
      writeBigInt64(ours, 1, value);
      theirs.writeBigInt64BE(value, 1);
      assert.deepEqual([ours, readBigInt64(theirs, 1)], [theirs, value]);
    }),
  );
  for (const value of [MAX + 1n, -MAX - 2n]) assert.throws(() => writeBigInt64(ours, 0, value), RangeError);
});
