import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { BreakableDisk } from '../../../support/breakable-disk.ts';
import { endMarker, testBatch } from '../../../support/kafka/log-batches.ts';
import { loadedManager, logConfig, logEnv, refused } from '../../../support/kafka/log-env.ts';

async function openLog() {
  const env = logEnv();
  const disks = new BreakableDisk(env.disk);
  const configFor = () => logConfig({ indexIntervalBytes: 1 });
  const manager = await loadedManager({ ...env, disk: disks.disk }, { configFor });
  return {
    disks,
    log: manager.getOrCreate({ topic: 't', partition: 0 }, { isNew: true, topicId: undefined }),
  };
}

describe('a log that runs out of file descriptors', () => {
  it('rejects the first abort marker of a segment, and accepts its retry', async () => {
    const { disks, log } = await openLog();
    log.appendAsLeader(testBatch({ producerId: 1n, baseSequence: 0, transactional: true }), 0);
    const { logEndOffset } = log;
    const abort = () => log.appendAsLeader(endMarker('ABORT', 1n), 0, 'coordinator');
    disks.isOutOfDescriptors = true;
    refused('KAFKA_STORAGE_ERROR', abort);
    assert.equal(log.logEndOffset, logEndOffset);
    disks.isOutOfDescriptors = false;
    abort();
    log.updateHighWatermark(log.logEnd);
    const read = log.read({
      startOffset: 0,
      maxBytes: 1e6,
      isolation: 'last-stable-offset',
      minOneMessage: true,
    });
    assert.deepEqual(
      read.abortedTransactions?.map(({ producerId }) => producerId),
      [1n],
    );
  });

  it('stays online when it cannot read an index to locate the high watermark', async () => {
    const { disks, log } = await openLog();
    for (let batch = 0; batch < 1600; batch++) log.appendAsLeader(testBatch(), 0);
    await log.flush();
    log.updateHighWatermark(10);
    disks.isOutOfDescriptors = true;
    refused('KAFKA_STORAGE_ERROR', () => log.offsets());
    disks.isOutOfDescriptors = false;
    assert.equal(log.offsets().highWatermark.messageOffset, 10);
  });
});
