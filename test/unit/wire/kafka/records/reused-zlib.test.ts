import assert from 'node:assert/strict';
import { it } from 'node:test';
import { constants, createGzip, gunzipSync } from 'node:zlib';
import { ReusedZlib } from '../../../../../src/wire/kafka/compression/reused-zlib.ts';

it('ReusedZlib opens a new stream only for an empty input', (t) => {
  const createStream = t.mock.fn(() => createGzip());
  const zlib = new ReusedZlib({ createStream, finish: constants.Z_FINISH, needsReset: true });
  t.after(() => zlib.close());
  const output = Buffer.alloc(101);
  for (const [text, streams] of [
    ['first', 1],
    ['second', 1],
    ['', 2],
    ['third', 2],
  ] as const) {
    const length = zlib.process(Buffer.from(text), output, 100);
    assert.equal(String(gunzipSync(output.subarray(0, length))), text);
    assert.equal(createStream.mock.callCount(), streams);
  }
});
