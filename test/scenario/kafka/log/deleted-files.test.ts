import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { Simulation } from '../../../../src/env/sim/simulation.ts';
import type { LogConfig } from '../../../../src/kafka/log/common/log-config.ts';
import type { LogManager } from '../../../../src/kafka/log/log-manager.ts';
import type { UnifiedLog } from '../../../../src/kafka/log/unified-log.ts';
import { watchDiskCalls } from '../../../support/background-work.ts';
import { withFileSystem } from '../../../support/file-systems.ts';
import { batchesOf, compactedConfig, keyedBatch } from '../../../support/kafka/compaction.ts';
import { putFile } from '../../../support/kafka/log-bed.ts';
import { DEFAULT_CLEANER_CONFIG } from '../../../support/kafka/log-defaults.ts';
import { loadedManager, logConfig } from '../../../support/kafka/log-env.ts';
import { removeTree } from '../../../support/kafka/lose-log.ts';
import { TOPIC_ID } from '../../../support/kafka/replica-bed.ts';
import { seedRange, sweep } from '../../../support/seeds.ts';

/** One interval of the check, and time for it to run. */
const ROUND_MS = 5100;
const SEGMENT = '/data/t-0/00000000000000000000.log';
const STORAGE_ERROR = { error: 'KAFKA_STORAGE_ERROR' };

async function openBed(sim: Simulation, config: LogConfig) {
  const host = sim.host('broker');
  const lines: string[] = [];
  sim.addLogLine = ({ level, text }) => void (['warn', 'error'].includes(level) && lines.push(text));
  let manager: LogManager;
  const bed = {
    sim,
    host,
    lines,
    manager: () => manager,
    async load() {
      putFile(host.env.disk, '/data/meta.properties');
      manager = await loadedManager(host.env, {
        configFor: () => config,
        highWatermarkCheckpointIntervalMs: 5000,
        retentionCheckIntervalMs: 60_000,
        cleaner: { ...DEFAULT_CLEANER_CONFIG, backoffMs: 1000 },
      });
    },
    log: (partition = 0) =>
      manager.getOrCreate({ topic: 't', partition }, { isNew: true, topicId: TOPIC_ID }),
    remove: (...paths: string[]) => {
      for (const path of paths) removeTree(host.disk, path);
    },
    /** As a cleaner of /tmp after three days in which only the checkpoints were written. */
    removeOldFiles(directories: 'stay' | 'go') {
      for (const [path, file] of [...host.disk.tree.files('/data')]) {
        if (path.includes('replication-offset')) continue;
        file.modifiedMs -= 3 * 24 * 3_600_000;
        bed.remove(path);
      }
      if (directories === 'go') bed.remove('/data/t-0', '/data/t-1');
    },
  };
  await bed.load();
  return bed;
}

type Bed = Awaited<ReturnType<typeof openBed>>;

function play(story: (bed: Bed) => Promise<void>, config = logConfig({ retentionMs: -1 }), seed = 1) {
  const sim = new Simulation({ seed });
  return sim.run(async () => story(await openBed(sim, config)));
}

function append(log: UnifiedLog): void {
  log.appendAsLeader(keyedBatch({ records: [['key', 'value']] }), 0);
  log.updateHighWatermark(log.logEnd);
}

/** The logs `t-0`, with one record, and `t-1`, which is empty. */
async function idleLogs(bed: Bed): Promise<UnifiedLog[]> {
  const logs = [bed.log(0), bed.log(1)];
  append(bed.log(0));
  await bed.sim.advance(ROUND_MS);
  return logs;
}

describe('a log directory goes offline, and the log names the cause and the remedy,', () => {
  const REASON = /is offline: .* deleted while the broker was running.* Restart the broker/;
  const wipes: Record<string, (bed: Bed) => unknown> = {
    'when it is removed': (bed) => bed.remove('/data'),
    'when it is emptied': (bed) =>
      bed.remove(...bed.host.disk.tree.list('/data').map((name) => `/data/${name}`)),
    'when it is emptied after days without writes': (bed) => {
      bed.removeOldFiles('go');
      bed.remove('/data/replication-offset-checkpoint');
    },
  };
  for (const [name, wipe] of Object.entries(wipes)) {
    it(name, () =>
      play(async (bed) => {
        await idleLogs(bed);
        await wipe(bed);
        await bed.sim.advance(ROUND_MS);
        assert.deepEqual(bed.manager().offlineLogDirs, ['/data']);
        assert.match(bed.lines.join('\n'), REASON);
      }),
    );
  }

  for (const path of ['/data/t-0', SEGMENT]) {
    it(`at the first append after the check has missed ${path}`, () =>
      play(async (bed) => {
        await idleLogs(bed);
        bed.remove(path);
        await bed.sim.advance(ROUND_MS);
        assert.match(bed.lines.join('\n'), /^The active segments of 1 logs in \/data were deleted/);
        append(bed.log(1));
        assert.throws(() => append(bed.log(0)), STORAGE_ERROR);
        await bed.sim.advance(1);
        assert.deepEqual(bed.manager().offlineLogDirs, ['/data']);
        assert.match(bed.lines.join('\n'), REASON);
      }));
  }

  it('when a record was written to an old file between its deletion and the check', () =>
    play(async (bed) => {
      await idleLogs(bed);
      bed.removeOldFiles('stay');
      append(bed.log(0));
      await bed.sim.advance(ROUND_MS);
      assert.throws(() => append(bed.log(0)), STORAGE_ERROR);
      assert.match(bed.lines.join('\n'), REASON);
    }));
});

describe('after a cleaner of /tmp has removed the old files', () => {
  for (const directories of ['stay', 'go'] as const) {
    for (const end of ['a clean stop', 'a flush and a power failure']) {
      it(`idle logs whose directories ${directories} serve reads, and keep new records after ${end}`, () =>
        play(async (bed) => {
          const logs = await idleLogs(bed);
          bed.removeOldFiles(directories);
          await bed.sim.advance(3 * ROUND_MS);
          assert.equal(bed.lines.length, 1);
          assert.match(bed.lines.join(), /deleted the old files of 2 idle logs in \/data/);
          for (const log of logs) append(log);
          await bed.sim.advance(2 * ROUND_MS);
          const offsets = () =>
            [0, 1].map((index) => batchesOf(bed.log(index)).map((batch) => batch.baseOffset));
          assert.deepEqual(offsets(), [[0, 1], [0]]);
          if (end === 'a clean stop') await bed.manager().shutdown();
          else await Promise.all(logs.map((log) => log.flush()));
          await bed.sim.advance(0);
          bed.host.crash();
          bed.host.restart();
          await bed.load();
          const loaded = bed.manager().get({ topic: 't', partition: 0 });
          // Followers keep the records that this replica has lost.
          assert.deepEqual([loaded?.topicId, loaded?.replicatedStartOffset], [TOPIC_ID, 0]);
          assert.deepEqual(offsets(), [[1], [0]]);
        }));
    }
  }

  for (const compact of [false, true]) {
    it(`a segment whose indexes do not fit in memory is ${compact ? 'compacted' : 'read'} after the next append`, () =>
      play(
        async (bed) => {
          const log = bed.log();
          for (let timestamp = 1; timestamp <= 1600; timestamp++)
            log.appendAsLeader(keyedBatch({ records: [['key', 'value']], timestamp }), 0);
          await bed.sim.advance(ROUND_MS);
          bed.removeOldFiles('go');
          await bed.sim.advance(ROUND_MS);
          append(log);
          await bed.sim.advance(ROUND_MS);
          assert.deepEqual(bed.manager().offlineLogDirs, []);
          assert.equal(batchesOf(log).length, compact ? 2 : 1601);
          assert.equal((await log.offsetForTimestamp(100))?.offset, compact ? 1599 : 99);
        },
        compactedConfig({ compact, segmentBytes: 1_000_000, indexIntervalBytes: 0 }),
      ));
  }

  it('a read needs no index file, and the next start rebuilds the index', () =>
    play(
      async (bed) => {
        const index = SEGMENT.replace('.log', '.index');
        for (let count = 0; count < 1600; count++) append(bed.log());
        await bed.manager().shutdown();
        const size = bed.host.disk.tree.stat(index)?.size;
        await bed.load();
        bed.remove(index);
        const options = { startOffset: 7, maxBytes: 1, isolation: 'log-end', minOneMessage: true } as const;
        assert.equal((await bed.log().readAsync(options)).chunks[0]?.readBigInt64BE(), 7n);
        await bed.manager().shutdown();
        await bed.load();
        assert.equal(bed.host.disk.tree.stat(index)?.size, size);
      },
      logConfig({ retentionMs: -1, segmentBytes: 1_000_000, indexIntervalBytes: 0 }),
    ));

  it('an append that finds no file descriptor can be retried', () =>
    play(async (bed) => {
      const logs = await idleLogs(bed);
      bed.removeOldFiles('go');
      await bed.sim.advance(ROUND_MS);
      bed.host.disk.faults.outOfDescriptors = true;
      for (const log of logs) assert.throws(() => append(log), /ulimit -n/);
      bed.host.disk.faults.outOfDescriptors = false;
      for (const log of logs) append(log);
      await bed.sim.advance(ROUND_MS);
      assert.deepEqual(bed.manager().offlineLogDirs, []);
    }));

  it('the topic of an idle log can be deleted', () =>
    play(async (bed) => {
      await idleLogs(bed);
      bed.removeOldFiles('go');
      await bed.sim.advance(ROUND_MS);
      await bed.manager().delete({ topic: 't', partition: 0 });
      assert.deepEqual(bed.manager().offlineLogDirs, []);
    }));
});

describe('the check for deleted files leaves a log directory online', () => {
  const harmless: Record<string, (bed: Bed) => unknown> = {
    'without its meta.properties': (bed) => bed.remove('/data/meta.properties'),
    'without a checkpoint': (bed) => bed.remove('/data/replication-offset-checkpoint'),
    'without a segment that was full at the last check': async (bed) => {
      bed.log().roll();
      await bed.sim.advance(ROUND_MS);
      bed.remove(SEGMENT);
    },
    'without a segment that has become full since the last check, which is logged': async (bed) => {
      await bed.log().flush();
      bed.remove(SEGMENT);
      append(bed.log());
      bed.log().roll();
      await bed.sim.advance(ROUND_MS);
      assert.match(
        bed.lines.join('\n'),
        /0\.log was deleted .* lacks no segments, .* Keep the old directory/,
      );
    },
    'without the indexes of the active segment, which are written again': async (bed) => {
      const indexes = ['.index', '.timeindex'].map((suffix) => SEGMENT.replace('.log', suffix));
      bed.remove(...indexes);
      bed.log().roll();
      await bed.log().flush();
      assert.equal(bed.host.env.disk.stat(indexes[1] ?? '')?.size, 12);
    },
    'when the machine has slept so long that even the checkpoint is old': (bed) => {
      bed.host.clockSkewMs += 3 * 24 * 3_600_000;
      bed.remove('/data/meta.properties', '/data/replication-offset-checkpoint');
    },
    'when a missing file is back before the next append': async (bed) => {
      bed.host.env.disk.rename('/data/t-0', '/data/aside');
      await bed.sim.advance(ROUND_MS);
      bed.host.env.disk.rename('/data/aside', '/data/t-0');
    },
    'while its disk is stalled': async (bed) => {
      const resume = bed.host.disk.stall();
      await bed.sim.advance(4 * ROUND_MS);
      resume();
    },
    'while no file descriptor is free': async (bed) => {
      bed.host.disk.faults.outOfDescriptors = true;
      await bed.sim.advance(2 * ROUND_MS);
      bed.host.disk.faults.outOfDescriptors = false;
    },
    'when it cannot read the directory of an idle log': async (bed) => {
      bed.host.disk.faults.failedDevices.add('/data/t-1');
      await bed.sim.advance(2 * ROUND_MS);
      assert.match(bed.lines.join('\n'), /^Cannot check that the files of \/data\/t-1 exist: [^\n]*$/);
    },
  };
  for (const [name, change] of Object.entries(harmless)) {
    it(name, () =>
      play(async (bed) => {
        await idleLogs(bed);
        await change(bed);
        await bed.sim.advance(2 * ROUND_MS);
        append(bed.log());
        await bed.log().flush();
        assert.deepEqual(bed.manager().offlineLogDirs, []);
      }),
    );
  }

  const changes: Record<string, (log: UnifiedLog, bed: Bed) => unknown> = {
    'is renamed': (log) => log.rename('t-0.1-future', 'use'),
    'is deleted and created again': (log, bed) => bed.manager().delete(log.topicPartition),
    'is truncated to an earlier segment': (log) => log.truncateTo(0),
    'restarts at the same offset': (log) => log.truncateFullyAndStartAt(1),
    'rolls and is compacted': (log) => log.roll(),
  };
  for (const [name, change] of Object.entries(changes)) {
    it(`and silent when a log ${name} during the check`, async () => {
      const story = (seed: number) => async (bed: Bed) => {
        withFileSystem(bed.host, seed);
        const log = bed.log();
        append(log);
        log.roll();
        append(log);
        await bed.sim.advance(4990);
        const resume = bed.host.disk.stall();
        await bed.sim.advance(20);
        const changed = change(log, bed);
        resume();
        await changed;
        await bed.manager().forgetEarlier(log.topicPartition);
        append(bed.log());
        await bed.sim.advance(2 * ROUND_MS);
        assert.deepEqual(bed.lines, []);
      };
      for (const seed of sweep(seedRange(0, 7), 3)) await play(story(seed), compactedConfig(), seed);
    });
  }
});

describe('after a crash, the warning that the oldest segments are missing', () => {
  async function warnsAfterRestart(bed: Bed): Promise<boolean> {
    bed.lines.length = 0;
    bed.host.kill();
    bed.host.restart();
    await bed.load();
    return bed.lines.some((line) => line.startsWith('Offsets 0 to 0 are missing from /data/t-0'));
  }

  async function twoSegments(bed: Bed): Promise<UnifiedLog> {
    const log = bed.log();
    append(log);
    log.roll();
    append(log);
    await log.flush();
    return log;
  }

  it('is logged if another program has removed them', () =>
    play(async (bed) => {
      await twoSegments(bed);
      bed.remove(SEGMENT);
      assert.equal(await warnsAfterRestart(bed), true);
      assert.equal(bed.log().replicatedStartOffset, 0);
    }));

  it('is not logged if the broker is killed as soon as retention has removed them', () =>
    play(
      async (bed) => {
        await twoSegments(bed);
        await bed.sim.runUntil(() => bed.host.disk.tree.stat(SEGMENT) === undefined);
        assert.equal(await warnsAfterRestart(bed), false);
        await bed.sim.advance(ROUND_MS);
        assert.equal(await warnsAfterRestart(bed), false);
        assert.equal(bed.log().replicatedStartOffset, 1);
      },
      logConfig({ retentionMs: -1, retentionBytes: 1 }),
    ));
});

it('a round checks the logs that were written and at most 50 others, and finds any deleted log in time', () => {
  const sim = new Simulation({ seed: 1 });
  let checks = 0;
  watchDiskCalls(sim.host('broker'), (path) => {
    if (path.endsWith('.log')) checks += 1;
  });
  return sim.run(async () => {
    const bed = await openBed(sim, logConfig({}));
    for (const partition of seedRange(0, 149)) bed.log(partition);
    append(bed.log(0));
    await sim.advance(ROUND_MS);
    checks = 0;
    await sim.advance(ROUND_MS);
    assert.equal(checks, 50);
    bed.remove('/data/t-0', '/data/t-1');
    append(bed.log(0));
    await sim.advance(ROUND_MS);
    assert.match(bed.lines.join(), /^The active segments of 2 logs/);
    bed.remove('/data/t-2');
    await sim.advance(3 * ROUND_MS);
    assert.equal(bed.lines.length, 2);
  });
});
