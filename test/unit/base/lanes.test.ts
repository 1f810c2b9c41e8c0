import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { mapConcurrently } from '../../../src/base/concurrency-limiter.ts';

describe('work in lanes', () => {
  it('begins no more than there are lanes, and gives results in the order of the items', async () => {
    const begun: number[] = [];
    const results = mapConcurrently([0, 1, 2, 3], 2, async (item) => {
      begun.push(item);
      if (item === 0) await nextTurn();
      return item * 10;
    });
    assert.deepEqual(begun, [0, 1]);
    assert.deepEqual(await results, [0, 10, 20, 30]);
  });

  it('begins nothing after a failure, which it throws when the rest has ended', async () => {
    const ended: number[] = [];
    const results = mapConcurrently([0, 1, 2, 3], 2, async (item) => {
      if (item === 1) throw new Error('refused');
      await nextTurn();
      ended.push(item);
    });
    await assert.rejects(results, /refused/);
    assert.deepEqual(ended, [0]);
  });
});
