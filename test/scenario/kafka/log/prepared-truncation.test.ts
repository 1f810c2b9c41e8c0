import assert from 'node:assert/strict';
import { describe, it, mock } from 'node:test';
import { Simulation } from '../../../../src/env/sim/simulation.ts';
import type { LogConfig } from '../../../../src/kafka/log/common/log-config.ts';
import { ListOffsetsTimestamp } from '../../../../src/kafka/log/common/log-types.ts';
import type { UnifiedLog } from '../../../../src/kafka/log/unified-log.ts';
import { appendKeyed, compactedConfig, dataOf } from '../../../support/kafka/compaction.ts';
import { endMarker, testBatch } from '../../../support/kafka/log-batches.ts';
import { DEFAULT_CLEANER_CONFIG } from '../../../support/kafka/log-defaults.ts';
import { loadedManager, logConfig } from '../../../support/kafka/log-env.ts';
import { runRetention } from '../../../support/kafka/run-retention.ts';

async function openBed(sim: Simulation, config: LogConfig) {
  const { env } = sim.host('broker');
  const manager = await loadedManager(env, {
    configFor: () => config,
    cleaner: { ...DEFAULT_CLEANER_CONFIG, backoffMs: 100 },
  });
  const log = manager.getOrCreate({ topic: 't', partition: 0 }, { isNew: true, topicId: undefined });
  return { sim, env, manager, log, records: log.cleanable.segments.active.records };
}

function play(
  story: (bed: Awaited<ReturnType<typeof openBed>>) => Promise<void>,
  config = logConfig({ indexIntervalBytes: 500, retentionMs: -1, fileDeleteDelayMs: 0 }),
): Promise<void> {
  const sim = new Simulation({ seed: 1 });
  return sim.run(async () => story(await openBed(sim, config)));
}

/** Each record's sequence equals its offset. */
function fill(log: UnifiedLog, count: number, producerId = 1n, valueBytes = 500): Promise<void> {
  for (let left = count; left > 0; left--)
    log.appendAsLeader(testBatch({ producerId, baseSequence: log.logEndOffset, valueBytes }), 0);
  return log.flush();
}

const prepare = (log: UnifiedLog, offset: number) => log.prepareTruncation(offset, () => true);
const sequences = (log: UnifiedLog) => log.activeProducers().map(({ lastSequence }) => lastSequence);

async function cut(log: UnifiedLog, offset: number): Promise<void> {
  for (let work = prepare(log, offset); work !== undefined; work = prepare(log, offset)) await work;
  log.truncateTo(offset);
}

describe('a prepared truncation', () => {
  it('changes nothing before its turn, and reads no batch in it', () =>
    play(async ({ log, records }) => {
      await fill(log, 2000);
      const [blocking, aside] = [mock.method(records, 'read'), mock.method(records, 'readAsync')];
      await prepare(log, 1500);
      assert.deepEqual([log.logEndOffset, sequences(log)], [2000, [1999]]);
      log.truncateTo(1500);
      assert.deepEqual([log.logEndOffset, sequences(log)], [1500, [1499]]);
      assert.equal(blocking.mock.callCount(), 0);
      assert.ok(aside.mock.calls.every((call) => call.arguments[0].length <= 128 * 1024));
    }));

  it('finds the latest timestamp that stays by one read, wherever it lies', () =>
    play(async ({ log, records }) => {
      const peaks = [3, 480, 481, 490];
      for (let offset = 0; offset < 500; offset++)
        log.appendAsLeader(testBatch({ timestamp: peaks.includes(offset) ? offset : 1 }), 0);
      const reads = mock.method(records, 'readAsync').mock;
      for (let end = 499; end > 470; end--) {
        reads.resetCalls();
        await cut(log, end);
        assert.equal(reads.callCount(), 1);
        const latest = await log.offsetForTimestamp(ListOffsetsTimestamp.MAX_TIMESTAMP);
        assert.equal(
          latest?.offset,
          peaks.findLast((peak) => peak < end),
        );
      }
    }));

  it('keeps a transaction unstable whose marker is not replicated', () =>
    play(async ({ log }) => {
      for (const producerId of [1n, 2n, 3n]) {
        log.appendAsLeader(testBatch({ producerId, baseSequence: 0, transactional: true }), 0);
        log.appendAsLeader(endMarker('COMMIT', producerId), 0, 'coordinator');
      }
      log.updateHighWatermark(3);
      await cut(log, 5);
      assert.equal(log.lastStableOffset, 2);
      log.updateHighWatermark(5);
      assert.equal(log.lastStableOffset, 4);
    }));

  it('skips a damaged snapshot', () =>
    play(async ({ sim, env, log }) => {
      await fill(log, 5);
      log.roll();
      await fill(log, 5, 2n);
      await sim.advance(1000);
      env.disk.open(`${log.directory}/${'5'.padStart(20, '0')}.snapshot`, 'write').truncate(12);
      await cut(log, 8);
      assert.deepEqual(sequences(log), [4, 7]);
    }));

  for (const when of ['during', 'after']) {
    it(`is discarded when another truncation comes ${when} its reading`, () =>
      play(async ({ log }) => {
        await fill(log, 1000);
        const preparing = prepare(log, 900);
        if (when === 'after') await preparing;
        log.truncateTo(100);
        await Promise.all([fill(log, 900, 2n, 333), preparing]);
        await cut(log, 900);
        assert.deepEqual(sequences(log), [99, 899]);
      }));
  }

  it('empties the log when retention has deleted its segment meanwhile', () =>
    play(async ({ log, manager }) => {
      await fill(log, 2000);
      log.roll();
      log.updateHighWatermark(2000);
      const cutting = cut(log, 900);
      log.maybeIncrementLogStartOffset(2000, 'the test');
      assert.equal(runRetention(log), 1);
      await cutting;
      assert.deepEqual([log.logStartOffset, log.logEndOffset, sequences(log)], [900, 900, []]);
      assert.deepEqual(manager.offlineLogDirs, []);
    }));

  it('finds its place in a segment that was cleaned meanwhile', () =>
    play(async ({ sim, log }) => {
      for (const key of 'aabc') appendKeyed(log, { records: [[key, '1']] });
      await prepare(log, 3);
      log.roll();
      await sim.advance(1000);
      log.truncateTo(3);
      assert.deepEqual(dataOf(log), ['1 a=1', '2 b=1']);
    }, compactedConfig()));

  it('does not keep a shutdown waiting', () =>
    play(async ({ log, manager, records }) => {
      await fill(log, 2000);
      const reads = mock.method(records, 'readAsync').mock;
      await Promise.all([
        assert.rejects(cut(log, 1999), { error: 'KAFKA_STORAGE_ERROR' }),
        manager.shutdown(),
      ]);
      assert.ok(reads.callCount() < 5);
    }));
});
