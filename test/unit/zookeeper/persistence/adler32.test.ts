import assert from 'node:assert/strict';
import { it } from 'node:test';
import { deflateSync } from 'node:zlib';
import { adler32 } from '../../../../src/zookeeper/persistence/adler32.ts';

it('Adler-32 is what zlib ends a stream with, whole or in two parts', () => {
  for (const length of [0, 1, 511, 512, 513, 575, 100_000]) {
    for (const bytes of [Buffer.alloc(length, 0xff), Buffer.alloc(length, 'sundry bytés')]) {
      const expected = deflateSync(bytes).subarray(-4).readUInt32BE();
      assert.equal(adler32(bytes), expected);
      assert.equal(adler32(bytes.subarray(301), adler32(bytes.subarray(0, 301))), expected);
    }
  }
});
