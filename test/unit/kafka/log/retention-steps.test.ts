import assert from 'node:assert/strict';
import { it } from 'node:test';
import { appendKeyed } from '../../../support/kafka/compaction.ts';
import { logBed } from '../../../support/kafka/log-bed.ts';
import { DEFAULT_CLEANER_CONFIG } from '../../../support/kafka/log-defaults.ts';
import { settle } from '../../../support/settle.ts';

const { backoffMs } = DEFAULT_CLEANER_CONFIG;

for (const compact of [false, true]) {
  it(`retention rolls one log and deletes five segments per turn at most (compact: ${compact})`, async () => {
    const config = { compact, delete: true, retentionBytes: 0 };
    const { env, manager } = await logBed([], config, { retentionCheckIntervalMs: backoffMs });
    await env.pass();
    const logs = [12, 1, 1, 1].map((segments, partition) => {
      const log = manager.getOrCreate({ topic: 'old', partition }, { isNew: true, topicId: undefined });
      for (let index = 0; index < segments; index++) {
        if (index > 0) log.roll();
        appendKeyed(log, { records: [['k', 'v']] });
      }
      log.cleanable.cleanedOffset = segments - 1;
      return log;
    });
    await env.pass();
    const segmentCount = () => logs.reduce((sum, log) => sum + log.segmentCount, 0);
    const expiredLogs = () => logs.filter((log) => log.logStartOffset > 0).length;
    for (let turn = 0; turn < 20; turn++) {
      const [segmentsBefore, expiredBefore] = [segmentCount(), expiredLogs()];
      env.time.advance(turn === 0 ? backoffMs : 0);
      await settle();
      const rolled = expiredLogs() - expiredBefore;
      const deleted = segmentsBefore + rolled - segmentCount();
      assert.ok(rolled <= 1 && deleted <= 5, `${rolled} rolls and ${deleted} deletions in one turn`);
    }
    assert.deepEqual(
      logs.map((log) => log.sizeBytes),
      [0, 0, 0, 0],
    );
  });
}
