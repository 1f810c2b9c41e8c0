import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { serialize } from 'node:v8';
import { HotTail, HotTailBudget } from '../../../../src/kafka/log/local/hot-tail.ts';
import { batchAt } from '../../../../src/wire/kafka/records/batch.ts';
import { buildBatch } from '../../../../src/wire/kafka/records/builder.ts';

const MEGABYTE = 1024 * 1024;

/** Appends chunks of one record and a megabyte each; returns the offset after the last. */
function fill(tail: HotTail, from: number, count: number): number {
  for (let offset = from; offset < from + count; offset += 1) {
    tail.add(Buffer.alloc(MEGABYTE), offset, offset, 0, offset * MEGABYTE);
  }
  return from + count;
}

function tailWithReader(budget: HotTailBudget): HotTail {
  const tail = new HotTail(budget);
  tail.noteReader();
  return tail;
}

describe('hot tail', () => {
  it('keeps what fits into the budget, the newest of it', () => {
    const tail = tailWithReader(new HotTailBudget(4.5 * MEGABYTE));
    fill(tail, 0, 6);
    assert.equal(tail.startOffset, 2);
  });

  it('holds on to no more than the budget, however many logs have had their turn', () => {
    const budget = new HotTailBudget(2.5 * MEGABYTE);
    const tails = Array.from({ length: 5 }, () => tailWithReader(budget));
    for (const tail of tails) fill(tail, 0, 3);
    assert.ok(serialize(tails).length < 2.5 * MEGABYTE);
  });

  it('keeps no pool slab or socket buffer alive for a small chunk', () => {
    const budget = new HotTailBudget(MEGABYTE);
    const tail = tailWithReader(budget);
    for (const [offset, buffer] of [
      Buffer.from('x'.repeat(80)),
      Buffer.alloc(65_536).subarray(0, 80),
    ].entries())
      tail.add(buffer, offset, offset, 0, 80 * offset);
    const read = tail.read({ startOffset: 0, limitOffset: 2, maxBytes: MEGABYTE, minOneMessage: true });
    assert.deepEqual(
      read?.chunks.map(({ buffer }) => buffer.byteLength),
      [80, 160],
      'the second chunk has room for one more append',
    );
  });

  it('ends a read at a batch that does not fit, although a later one would', () => {
    const tail = tailWithReader(new HotTailBudget(4 * MEGABYTE));
    let position = 0;
    const batches = [10, MEGABYTE, 10].map((bytes, offset) => {
      const buffer = buildBatch([{ timestamp: 1, key: null, value: Buffer.alloc(bytes) }], {});
      batchAt(buffer, 0)?.setBaseOffset(offset);
      tail.add(buffer, offset, offset, 0, position);
      position += buffer.length;
      return buffer;
    });
    const read = tail.read({ startOffset: 0, limitOffset: 3, maxBytes: 1000, minOneMessage: true });
    assert.deepEqual(Buffer.concat(read?.chunks ?? []), batches[0]);
  });

  it('shares chunks among small appends, and returns any range of them with its position', () => {
    const tail = tailWithReader(new HotTailBudget(MEGABYTE));
    const batches = Array.from({ length: 100 }, (_, offset) => {
      const buffer = buildBatch([{ timestamp: 1, key: null, value: Buffer.alloc(100, offset) }], {});
      batchAt(buffer, 0)?.setBaseOffset(offset);
      const segmentBaseOffset = offset < 70 ? 0 : 70;
      const position = (offset - segmentBaseOffset) * buffer.length;
      tail.add(buffer, offset, offset, segmentBaseOffset, position);
      return { buffer, position };
    });
    for (const [startOffset, { position }] of batches.entries()) {
      const limitOffset = startOffset + 40;
      const read = tail.read({ startOffset, limitOffset, maxBytes: MEGABYTE, minOneMessage: true });
      const expected = batches.slice(startOffset, Math.min(limitOffset, startOffset < 70 ? 70 : 100));
      assert.deepEqual(
        Buffer.concat(read?.chunks ?? []),
        Buffer.concat(expected.map(({ buffer }) => buffer)),
      );
      assert.equal(read?.position, position);
      assert.ok(read.chunks.length <= 7, `${read.chunks.length} chunks`);
    }
  });

  it('caches only 64 KiB of a log that has never been read', () => {
    const budget = new HotTailBudget(100 * MEGABYTE);
    const tail = new HotTail(budget);
    tail.add(Buffer.alloc(65_536), 0, 0, 0, 0);
    assert.equal(tail.startOffset, 0);
    tail.add(Buffer.alloc(1), 1, 1, 0, 65_536);
    assert.deepEqual([tail.startOffset, budget.bytes], [undefined, 0]);
  });

  it('stops caching after 8 MiB without a read, until the next read', () => {
    const budget = new HotTailBudget(100 * MEGABYTE);
    const tail = tailWithReader(budget);
    const end = fill(tail, 0, 8);
    assert.equal(tail.startOffset, 0, '8 MB wait for the next read');
    const later = fill(tail, end, 5);
    assert.equal(tail.startOffset, undefined);
    assert.equal(budget.bytes, 0);
    tail.noteReader();
    fill(tail, later, 3);
    assert.equal(tail.startOffset, later, 'without a hole from the first chunk after the read');
  });

  it('continues keeping while somebody reads', () => {
    const tail = tailWithReader(new HotTailBudget(100 * MEGABYTE));
    let end = 0;
    for (let round = 0; round < 5; round += 1) {
      end = fill(tail, end, 5);
      tail.noteReader();
    }
    assert.equal(tail.startOffset, 0);
  });

  it('keeps a limited number of cleared tails behind the chunk of an idle log', () => {
    const budget = new HotTailBudget(10 * 256);
    const written = (): HotTail => {
      const tail = new HotTail(budget);
      tail.add(Buffer.alloc(1), 0, 0, 0, 0);
      return tail;
    };
    for (let round = 0; round < 2; round += 1) {
      const idle = written();
      const cleared = Array.from({ length: 9 }, () => {
        const tail = written();
        tail.clear();
        return tail;
      });
      assert.equal(idle.startOffset, 0);
      written().clear();
      assert.equal(idle.startOffset, undefined);
      assert.ok(cleared.every((tail) => !tail.hasForgotten));
    }
  });

  it('charges the tails of a budget fairly after one of them was emptied', () => {
    const budget = new HotTailBudget(10.5 * MEGABYTE);
    const [emptied, other] = [tailWithReader(budget), tailWithReader(budget)];
    fill(emptied, 0, 4);
    emptied.clear();
    emptied.noteReader();
    fill(other, 0, 6);
    const end = fill(emptied, 4, 4);
    assert.equal(other.startOffset, 0, 'ten megabytes are within the budget');
    emptied.noteReader();
    fill(emptied, end, 2);
    assert.equal(other.startOffset, 2, 'the oldest chunks went');
    assert.equal(emptied.startOffset, 4);
    assert.ok(budget.bytes <= 10.5 * MEGABYTE);
  });
});
