import assert from 'node:assert/strict';
import { it } from 'node:test';
import { simulate } from '../../../src/testkit/index.ts';
import { planOf } from '../../../src/testkit/simulate/options.ts';
import { sweepSize } from '../../support/seeds.ts';

it('simulate uses stop-broker only if it is listed', () => {
  assert.ok(!planOf({ program: () => {} }).faults.includes('stop-broker'));
});

it('stop-broker restarts one broker at a time, and no send waits for a session to expire', async () => {
  const isrSizes = new Set<number | undefined>();
  const seeds = sweepSize(10, 1);
  const { faults } = await simulate({
    seeds,
    quiet: true,
    brokers: 3,
    topics: { orders: 1 },
    faults: ['stop-broker'],
    program(world) {
      const state = { longestMs: 0, isInSync: false };
      world.spawn('shop', async (self) => {
        const [producer, admin] = [self.producer(), self.admin()];
        for (;;) {
          const startedMs = self.now();
          await producer.send({ topic: 'orders', value: 'order' });
          state.longestMs = Math.max(state.longestMs, self.now() - startedMs);
          const size = (await admin.listTopics()).get('orders')?.partitions[0]?.isr.length;
          isrSizes.add(size);
          state.isInSync = size === 3;
          await self.sleep(200);
        }
      });
      return state;
    },
    rules: (state) => ({
      'sends are quick': { always: () => state.longestMs < 2000 },
      'all brokers return': { eventually: () => state.isInSync },
    }),
  });
  assert.ok((faults['stop-broker'] ?? 0) > seeds);
  assert.deepEqual([...isrSizes].sort(), [2, 3]);
});
