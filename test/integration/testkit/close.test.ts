import assert from 'node:assert/strict';
import { it } from 'node:test';
import { startCluster } from '../../../src/testkit/index.ts';

/** A controlled shutdown of the controller would wait this long for an unresponsive broker. */
const LIMIT_MS = 1000;

for (const fault of ['nothing', 'pause', 'isolate', 'kill'] as const) {
  for (const advanceMs of [0, 2000]) {
    it(`close waits for no broker after ${fault} and ${advanceMs} ms of virtual time`, async () => {
      await using cluster = await startCluster({ brokers: 3, topics: { orders: 3 }, logLevel: 'silent' });
      await cluster.topic('orders').produce('a');
      const broker = cluster.brokers.find(({ isController }) => !isController) ?? assert.fail();
      if (fault === 'kill') await broker.kill({ noticed: false });
      else if (fault !== 'nothing') broker[fault]();
      if (advanceMs > 0) await cluster.advance(advanceMs);
      const beganMs = performance.now();
      await cluster.close();
      const tookMs = performance.now() - beganMs;
      assert.ok(tookMs < LIMIT_MS, `close took ${tookMs} ms`);
    });
  }
}
