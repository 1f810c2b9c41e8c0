import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { ByteReader } from '../../../src/base/byte-reader.ts';
import { MalformedError } from '../../../src/base/malformed-error.ts';
import { goldenJson, goldenLines } from '../../support/golden.ts';
import { sweep } from '../../support/seeds.ts';
import { fits, type Json, widened } from '../../support/zookeeper/jute-json.ts';
import { juteRecord } from '../checks/jute.ts';

interface Vector {
  record: string;
  json: Json;
  hex: string;
}

/**
 * The vectors themselves are checked with the other golden data; these tests cover properties beyond a single
 * vector.
 */
const names = Object.keys(goldenJson<Record<string, unknown>>('zookeeper/jute/schema.json'));
const vectors = goldenLines<Vector>('zookeeper/jute/vectors.jsonl.gz');

describe("Apache's jute vectors", () => {
  it('cover all 72 records', () => {
    assert.equal(names.length, 72);
    assert.equal(vectors.length, 576);
    assert.deepEqual([...new Set(vectors.map(({ record }) => record))].sort(), names.toSorted());
  });

  for (const name of names) {
    const own = vectors.filter(({ record }) => record === name);

    it(`hold safe integers at least once: ${name}`, () => {
      assert.ok(own.some(({ json }) => fits(juteRecord(name), json)));
    });

    it(`are malformed when truncated anywhere: ${name}`, () => {
      const type = widened(juteRecord(name));
      for (const { hex } of sweep(own, 2)) {
        const bytes = Buffer.from(hex, 'hex');
        for (let end = 0; end < bytes.length; end++) {
          assert.throws(() => type.read(new ByteReader(bytes, 0, end)), MalformedError);
        }
      }
    });
  }
});
