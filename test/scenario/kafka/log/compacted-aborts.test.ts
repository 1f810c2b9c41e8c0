import assert from 'node:assert/strict';
import { it } from 'node:test';
import { Simulation } from '../../../../src/env/sim/simulation.ts';
import { RecordFile } from '../../../../src/kafka/log/segment/record-file.ts';
import { compactedConfig, keyedBatch } from '../../../support/kafka/compaction.ts';
import { endMarker } from '../../../support/kafka/log-batches.ts';
import { loadedManager } from '../../../support/kafka/log-env.ts';

const ABORTS = 500;
const ID = { topic: 'orders', partition: 0 };

it('the first read over aborted transactions that compaction has removed does not read ahead for each', async (test) => {
  const sim = new Simulation({ seed: 1 });
  const options = { configFor: () => compactedConfig({ segmentBytes: 2 ** 30, indexIntervalBytes: 4096 }) };
  await sim.run(async () => {
    const first = await loadedManager(sim.host('broker').env, options);
    const log = first.getOrCreate(ID, { isNew: true, topicId: undefined });
    for (let index = 0; index < ABORTS; index++) {
      const producer = { producerId: 1n, baseSequence: index, transactional: true };
      log.appendAsLeader(keyedBatch({ records: [[`aborted-${index}`, 'v']], ...producer }), 0);
      log.appendAsLeader(endMarker('ABORT', 1n), 0, 'coordinator');
      log.appendAsLeader(keyedBatch({ records: [[`kept-${index}`, 'v'.repeat(500)]] }), 0);
    }
    log.roll();
    log.cleanable.isFullyReplicated = () => true;
    await log.flush();
    log.updateHighWatermark(log.logEnd);
    const { sizeBytes } = log;
    await sim.runUntil(() => log.sizeBytes < sizeBytes);
    await first.shutdown();

    const second = await loadedManager(sim.host('broker').env, options);
    const { mock } = test.mock.method(RecordFile.prototype, 'readAsync');
    const wanted = { startOffset: 0, maxBytes: 2 ** 20, minOneMessage: true };
    const read = await second.get(ID)?.readAsync({ ...wanted, isolation: 'last-stable-offset' });
    assert.equal(read?.abortedTransactions?.length, ABORTS);
    const readBytes = mock.calls.reduce((sum, { arguments: [target] }) => sum + target.length, 0);
    assert.ok(readBytes < ABORTS * 20_000, `${readBytes} bytes were read`);
    await second.shutdown();
  });
});
