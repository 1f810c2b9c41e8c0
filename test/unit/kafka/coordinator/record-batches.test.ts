import assert from 'node:assert/strict';
import { it } from 'node:test';
import { encodeBatches } from '../../../../src/kafka/coordinator/record-batches.ts';
import type { CoordinatorCodec } from '../../../../src/kafka/coordinator/shard.ts';
import { buildBatch } from '../../../../src/wire/kafka/records/builder.ts';
import { encodeRecord } from '../../../support/kafka/encode-record.ts';

/** A record is the length of its key and value. 0 is a tombstone. */
const codec: CoordinatorCodec<number> = {
  write(length, key, value) {
    key.int32(length);
    key.bytes(Buffer.alloc(length, `key ${length}`));
    key.int8(1);
    value.bytes(Buffer.alloc(length, `value ${length}`));
  },
  decode: (key) => key.readInt32BE(),
};

it("a coordinator's batches equal those built from separately encoded records of any size", () => {
  const records = [...Array(140).keys(), 1023, 1024, 0, 3, 9000, 2000, 1_100_000, 5];
  const timestamp = 1_700_000_000_000;
  for (const maxBytes of [Infinity, 500]) {
    const batches = encodeBatches({ records }, { codec, compression: 'none' }, timestamp, maxBytes);
    assert.deepEqual(
      batches.flatMap((each) => each.records),
      records,
    );
    for (const each of batches) {
      const drafts = each.records.map((record) => ({ timestamp, ...encodeRecord(codec, record) }));
      assert.ok(each.batch.equals(buildBatch(drafts)));
      assert.ok(each.batch.length <= maxBytes || each.records.length === 1);
    }
  }
});
