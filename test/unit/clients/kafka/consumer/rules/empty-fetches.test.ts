import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { ConsumerBed } from '../../../../../support/kafka/manual/consumer-bed.ts';

describe('the fetcher pauses after empty fetches that return at once', () => {
  for (const [when, isolationLevel, result, count] of [
    ['above the high watermark', 'read_uncommitted', { highWatermark: 4 }, 3],
    ['above the last stable offset', 'read_committed', { lastStableOffset: 4 }, 3],
    ['without a known cause', 'read_uncommitted', { highWatermark: 5 }, 21],
  ] as const) {
    it(`waits 100 ms after ${count} ${when}`, async () => {
      const bed = await new ConsumerBed({ isolationLevel }).assign({});
      for (let index = 0; index < count; index++) await bed.fetch([result]);
      bed.fetcher.pump();
      assert.deepEqual([bed.fetches, bed.drives.at(-1)], [[], 100]);
      await bed.advance(100);
      bed.fetcher.pump();
      assert.equal(bed.fetches.length, 1);
    });
  }
});
