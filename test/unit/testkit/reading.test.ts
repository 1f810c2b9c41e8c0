import assert from 'node:assert/strict';
import { it } from 'node:test';
import { partitionKey } from '../../../src/clients/kafka/admin/item-results.ts';
import { Simulation } from '../../../src/env/sim/simulation.ts';
import { readToEnd } from '../../../src/testkit/cluster/reading.ts';
import type { Inspector } from '../../../src/testkit/common/inspector.ts';
import { Waiting } from '../../../src/testkit/common/waiting.ts';

const PARTITION = { topic: 'orders', partition: 0 };

/** Reads a partition whose only transaction gets its markers after 200 ms. The assertion timeout is 100 ms. */
function timeToRead(signal?: AbortSignal): Promise<number> {
  const sim = new Simulation({ seed: 1 });
  const admin = {
    listOffsets: async (_: unknown, { isolationLevel }: { isolationLevel: string }) =>
      new Map([[partitionKey(PARTITION), { offset: isolationLevel === 'read_committed' ? 0 : 1 }]]),
    listTransactions: () => ({
      settled: async () => new Map([[1, sim.nowMs < 200 ? [{ transactionalId: 'billing' }] : []]]),
    }),
  };
  const inspector = { admin, waiting: new Waiting(sim.host('test').env, 100) } as unknown as Inspector;
  return sim.run(async () => {
    await readToEnd(inspector, [PARTITION], 'read_committed', signal);
    return sim.nowMs;
  });
}

it('reading committed records fails if transaction markers are missing after the assertion timeout', async () => {
  await assert.rejects(timeToRead(), /after 100 ms the markers of billing are missing/);
});

it('reading committed records waits longer for transaction markers if the caller has its own timeout', async () => {
  assert.ok((await timeToRead(new AbortController().signal)) >= 200);
});
