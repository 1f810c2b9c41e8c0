import assert from 'node:assert/strict';
import { it } from 'node:test';
import { inSlices } from '../../../../src/kafka/controller/in-slices.ts';
import { settle } from '../../../support/settle.ts';

it('visits a slice a turn, in order', async () => {
  const due: (() => void)[] = [];
  const items = Array.from({ length: 1000 }, (_, index) => index);
  const seen: number[] = [];
  const done = inSlices({ timers: { soon: (action) => due.push(action) } }, items, async (item) =>
    seen.push(item),
  );
  for (const count of [400, 800, 1000]) {
    await settle();
    assert.deepEqual(seen, items.slice(0, count));
    due.shift()?.();
  }
  await done;
});
