import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { Simulation } from '../../../../src/env/sim/simulation.ts';
import { offsetFileName } from '../../../../src/kafka/log/common/file-names.ts';
import type { LogConfig } from '../../../../src/kafka/log/common/log-config.ts';
import type { LogManager } from '../../../../src/kafka/log/log-manager.ts';
import { batchesOf, compactedConfig, keyedBatch } from '../../../support/kafka/compaction.ts';
import { DEFAULT_CLEANER_CONFIG } from '../../../support/kafka/log-defaults.ts';
import { loadedManager, logConfig } from '../../../support/kafka/log-env.ts';
import { runRetention } from '../../../support/kafka/run-retention.ts';

const PARTITION = { topic: 't', partition: 0 };

async function openBed(sim: Simulation, config: LogConfig) {
  const host = sim.host('broker');
  const options = { configFor: () => config, cleaner: { ...DEFAULT_CLEANER_CONFIG, backoffMs: 100 } };
  let manager: LogManager;
  const load = async () => {
    manager = await loadedManager(host.env, options);
    return manager.getOrCreate(PARTITION, { isNew: true, topicId: undefined });
  };
  const bed = {
    sim,
    host,
    log: await load(),
    manager: () => manager,
    append(...keys: string[]) {
      for (const key of keys) bed.log.appendAsLeader(keyedBatch({ records: [[key, 'v']] }), 0);
    },
    files: (pattern: RegExp) => host.env.disk.list('/data/t-0').filter((name) => pattern.test(name)),
    open: (offset: number) => host.env.disk.open(`/data/t-0/${offsetFileName(offset, '.log')}`, 'write'),
    /** Returns the offsets of the batches, and the log end offset. */
    async restart(how: 'kill' | 'crash' = 'kill') {
      await sim.advance(0);
      host[how]();
      host.restart();
      bed.log = await load();
      return [batchesOf(bed.log).map((batch) => batch.baseOffset), bed.log.logEndOffset];
    },
  };
  return bed;
}

function play(
  config: LogConfig,
  story: (bed: Awaited<ReturnType<typeof openBed>>) => Promise<void>,
  seed = 1,
) {
  const sim = new Simulation({ seed });
  return sim.run(async () => story(await openBed(sim, config)));
}

for (const [policy, config] of [
  ['compact', compactedConfig()],
  ['delete', logConfig({})],
] as const) {
  describe(`a roll under cleanup.policy=${policy}`, () => {
    for (const pending of ['append', 'truncation']) {
      it(`does not name the new segment before a pending ${pending} is done`, () =>
        play(config, async (bed) => {
          bed.append('a', 'b');
          await bed.log.flush();
          const resume = bed.host.disk.stall();
          if (pending === 'append') bed.append('c');
          else bed.log.truncateTo(1);
          bed.log.roll();
          bed.append('d');
          await bed.sim.advance(10);
          assert.equal(bed.files(/\.log$/).length, 1);
          resume();
          assert.deepEqual(await bed.restart(), [[0, 1], 2]);
          assert.deepEqual(bed.files(/pending|after/), []);
        }));
    }

    it('makes the final name durable with a flush that began before the rename', async () => {
      for (let seed = 1; seed <= 10; seed++) {
        await play(
          config,
          async (bed) => {
            bed.host.disk.faults.asideProbability = 1;
            bed.append('a');
            bed.log.roll();
            bed.append('b');
            await bed.log.flush();
            assert.deepEqual(bed.files(/pending|after/), []);
            assert.deepEqual(await bed.restart('crash'), [[0, 1], 2]);
          },
          seed,
        );
      }
    });

    for (const baseOffsets of [[5], [5, 9], [1]]) {
      it(`is undone when it left empty segments ${baseOffsets} behind records that end at 2`, () =>
        play(config, async (bed) => {
          bed.append('a', 'b');
          await bed.log.writes.settled();
          for (const offset of baseOffsets) bed.open(offset).close();
          assert.deepEqual(await bed.restart(), [[0, 1], 2]);
        }));
    }

    it('is undone when the previous segment loses its last batch, also after another restart', () =>
      play(config, async (bed) => {
        bed.host.disk.faults.asideProbability = 0;
        bed.append('a');
        const keptBytes = bed.log.sizeBytes;
        bed.append('b');
        bed.log.roll();
        bed.append('c');
        assert.deepEqual(await bed.restart(), [[0, 1, 2], 3]);
        bed.open(0).truncate(keptBytes);
        assert.deepEqual(await bed.restart(), [[0], 1]);
      }));
  });
}

describe('truncated records stay removed after a flush and a power loss', () => {
  type Bed = Awaited<ReturnType<typeof openBed>>;
  const truncations: Record<string, (bed: Bed) => Promise<void>> = {
    async 'when a roll follows the truncation'(bed) {
      bed.append('b', 'c');
      await bed.log.flush();
      bed.log.truncateTo(1);
      bed.log.roll();
    },
    async 'when the truncation removed whole segments'(bed) {
      bed.append('b');
      bed.log.roll();
      bed.append('c');
      await bed.log.flush();
      await bed.sim.advance(100);
      bed.log.truncateTo(1);
    },
    async 'when a roll follows a truncation by recovery'(bed) {
      await bed.log.flush();
      await bed.manager().checkpoints.lowerRecoveryPoint(bed.log);
      const file = bed.open(0);
      file.write([Buffer.alloc(100, 0xff)], file.size());
      file.syncNow();
      await bed.restart();
      bed.log.roll();
    },
  };
  for (const [name, truncate] of Object.entries(truncations)) {
    it(name, async () => {
      const story = async (bed: Bed) => {
        bed.append('a');
        await truncate(bed);
        bed.append('d');
        await bed.log.flush();
        const { sizeBytes } = bed.log;
        assert.deepEqual(await bed.restart('crash'), [[0, 1], 2]);
        assert.equal(bed.log.sizeBytes, sizeBytes);
      };
      for (let seed = 1; seed <= 10; seed++) await play(logConfig({}), story, seed);
    });
  }
});

describe('a swap of cleaned segments that runs out of file descriptors', () => {
  /** Descriptors run out at the first directory sync that sees a `.swap` file, or at the one after it. */
  async function exhaustDuringSwap(bed: Awaited<ReturnType<typeof openBed>>, syncs: number) {
    const { disk } = bed.host.env;
    const sync = disk.syncDirectoryAsync?.bind(disk);
    assert.ok(sync !== undefined);
    let count = 0;
    disk.syncDirectoryAsync = (path) => {
      const counts = path === '/data/t-0' && count < syncs && (count > 0 || bed.files(/swap$/).length > 0);
      if (counts && ++count === syncs) bed.host.disk.faults.outOfDescriptors = true;
      return sync(path);
    };
    bed.append('a', 'a');
    bed.log.roll();
    bed.log.updateHighWatermark(bed.log.logEnd);
    await bed.sim.advance(1000);
    assert.equal(count, syncs);
    assert.deepEqual(bed.manager().offlineLogDirs, []);
  }

  for (const syncs of [1, 2]) {
    it(`continues when sync ${syncs} succeeds`, () =>
      play(compactedConfig(), async (bed) => {
        await exhaustDuringSwap(bed, syncs);
        bed.host.disk.faults.outOfDescriptors = false;
        await bed.sim.advance(1000);
        assert.deepEqual([bed.log.cleanable.cleanedOffset, bed.files(/swap$/)], [2, []]);
        assert.deepEqual(await bed.restart('crash'), [[1], 2]);
      }));
  }

  it('does not prevent the deletion of the log', () =>
    play(compactedConfig(), async (bed) => {
      await exhaustDuringSwap(bed, 1);
      const deleted = bed.manager().delete(PARTITION);
      bed.host.disk.faults.outOfDescriptors = false;
      await deleted;
      await bed.sim.advance(bed.log.config.fileDeleteDelayMs + 1000);
      assert.deepEqual(bed.manager().offlineLogDirs, []);
      assert.deepEqual(
        bed.host.env.disk.list('/data').filter((name) => name.startsWith('t-0')),
        [],
      );
    }));

  it('is completed by the next start after a shutdown', () =>
    play(compactedConfig(), async (bed) => {
      await exhaustDuringSwap(bed, 1);
      await bed.manager().shutdown();
      bed.host.disk.faults.outOfDescriptors = false;
      assert.deepEqual(await bed.restart(), [[1], 2]);
    }));
});

describe('recovery', () => {
  it('keeps the gaps of compaction beyond the checkpointed recovery point', () =>
    play(compactedConfig({ segmentBytes: 150 }), async (bed) => {
      bed.append('a', 'b', 'c', 'b', 'd', 'b');
      bed.log.roll();
      bed.log.updateHighWatermark(bed.log.logEnd);
      await bed.sim.advance(1000);
      assert.deepEqual(await bed.restart(), [[0, 2, 4, 5], 6]);
    }));

  it('keeps the log end offset when retention removed segments that were not written yet', () =>
    play(logConfig({ retentionBytes: 0 }), async (bed) => {
      const resume = bed.host.disk.stall();
      bed.append('a', 'b');
      bed.log.updateHighWatermark(bed.log.logEnd);
      assert.equal(runRetention(bed.log), 1);
      resume();
      assert.deepEqual(await bed.restart(), [[], 2]);
    }));
});
