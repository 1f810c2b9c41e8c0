import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { readInt8, readInt16, readInt32, writeInt16, writeInt32 } from '../../../src/base/big-endian.ts';

const POSITIONS = [-4, -1, 0, 1, 2, 3, 4, 5, 6];
const VALUES = [0, -1, 1.5, 0x1234, 0x7fff, 0x8000, -0x8001, 2 ** 31 - 1, 2 ** 31, -(2 ** 31), Number.NaN];

/** The result or error code of a call, and the bytes after it. */
function outcome(call: (buffer: Buffer) => unknown): unknown[] {
  const buffer = Buffer.from('80ff017f00fe', 'hex');
  try {
    return [call(buffer), buffer];
  } catch (error) {
    return [(error as NodeJS.ErrnoException).code, buffer];
  }
}

describe('big-endian integers', () => {
  for (const [read, method] of [
    [readInt8, 'readInt8'],
    [readInt16, 'readInt16BE'],
    [readInt32, 'readInt32BE'],
  ] as const) {
    it(`${read.name} has the results and errors of Buffer's method`, () => {
      for (const at of POSITIONS)
        assert.deepEqual(
          outcome((buffer) => read(buffer, at)),
          outcome((buffer) => buffer[method](at)),
        );
    });
  }

  for (const [write, method] of [
    [writeInt16, 'writeInt16BE'],
    [writeInt32, 'writeInt32BE'],
  ] as const) {
    it(`${write.name} has the results and errors of Buffer's method`, () => {
      for (const at of POSITIONS) {
        for (const value of VALUES)
          assert.deepEqual(
            outcome((buffer) => write(buffer, at, value)),
            outcome((buffer) => void buffer[method](value, at)),
          );
      }
    });
  }
});
