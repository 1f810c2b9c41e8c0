import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { Simulation } from '../../../../src/env/sim/simulation.ts';
import { endMarker, testBatch } from '../../../support/kafka/log-batches.ts';
import { loadedManager, logConfig } from '../../../support/kafka/log-env.ts';

const TOPIC = { topic: 't', partition: 0 };
const OPTIONS = { configFor: () => logConfig({ flushMessages: 1, retentionMs: -1 }) };

describe('a segment of which only the records are synced', () => {
  it('keeps its aborted transactions and timestamps if the power fails just after a checkpoint and a roll', async () => {
    for (let seed = 1; seed <= 10; seed++) {
      const sim = new Simulation({ seed });
      const host = sim.host('broker');
      await sim.run(async () => {
        const manager = await loadedManager(host.env, OPTIONS);
        const log = manager.getOrCreate(TOPIC, { isNew: true, topicId: undefined });
        log.appendAsLeader(
          testBatch({ producerId: 1n, baseSequence: 0, transactional: true, timestamp: 7000 }),
          0,
        );
        log.appendAsLeader(endMarker('ABORT', 1n), 0, 'coordinator');
        await log.flush();
        await manager.checkpoints.writeAll();
        log.roll();
        host.env.disk.syncDirectory(log.directory);
        await sim.advance(0);
        host.crash();

        host.restart();
        const recovered = (await loadedManager(host.env, OPTIONS)).get(TOPIC);
        assert.ok(recovered !== undefined);
        recovered.updateHighWatermark(recovered.logEnd);
        const read = recovered.read({
          startOffset: 0,
          isolation: 'last-stable-offset',
          maxBytes: 10_000,
          minOneMessage: true,
        });
        assert.deepEqual(
          read.abortedTransactions?.map(({ firstOffset }) => firstOffset),
          [0],
          `seed ${seed}`,
        );
        assert.equal((await recovered.offsetForTimestamp(7000))?.offset, 0, `seed ${seed}`);
        host.kill();
      });
    }
  });
});
