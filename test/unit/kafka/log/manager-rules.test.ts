import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { CleaningAbortedError } from '../../../../src/kafka/log/cleaner/cleanable-log.ts';
import { offsetFileName } from '../../../../src/kafka/log/common/file-names.ts';
import { storageError } from '../../../../src/kafka/log/common/log-error.ts';
import { DuplicateLogResolver } from '../../../../src/kafka/log/duplicate-log-resolver.ts';
import { LogCleaner } from '../../../../src/kafka/log/log-cleaner.ts';
import { LogTasks } from '../../../../src/kafka/log/log-tasks.ts';
import { refuseKraftData } from '../../../../src/kafka/log/meta-properties.ts';
import type { UnifiedLog } from '../../../../src/kafka/log/unified-log.ts';
import { BatchField } from '../../../../src/wire/kafka/records/batch.ts';
import { appendKeyed, compactedConfig, dataOf, type KeyValue } from '../../../support/kafka/compaction.ts';
import { buildLegacySet } from '../../../support/kafka/legacy-set.ts';
import { testBatch } from '../../../support/kafka/log-batches.ts';
import { ioError, type LogBed, logBed, putFile, recordingEnv } from '../../../support/kafka/log-bed.ts';
import { DEFAULT_CLEANER_CONFIG } from '../../../support/kafka/log-defaults.ts';
import { loadedManager, logEnv, logManagerOptions } from '../../../support/kafka/log-env.ts';
import { A, B, TOPIC_ID } from '../../../support/kafka/replica-bed.ts';
import { fake, itEach } from '../../../support/kafka/rule-tables.ts';
import { runRetention } from '../../../support/kafka/run-retention.ts';
import { settle } from '../../../support/settle.ts';

const STORAGE_ERROR = { error: 'KAFKA_STORAGE_ERROR' };
const NEW = { isNew: true, topicId: undefined };
const twoDirectories = () => logBed([0], {}, { logDirs: ['/a', '/b'] });

describe('the log manager', () => {
  it('refuses a directory that is listed twice, or that is a file', async () => {
    const env = logEnv();
    putFile(env.disk, '/a/file');
    await assert.rejects(loadedManager(env, { logDirs: ['/a', '/a'] }), /twice/);
    await assert.rejects(loadedManager(env, { logDirs: ['/a/file'] }), /not a directory/);
  });

  it('creates a new log elsewhere if a directory fails, and trusts no absence after that', async () => {
    const { manager, env, log } = await twoDirectories();
    const absent = { topic: 'u', partition: 0 };
    await manager.delete(absent);
    await manager.setAside(absent);
    env.disks.break('/b');
    assert.equal(manager.getOrCreate(B, NEW).logDir, '/a');
    assert.equal(manager.lockIdentity('/b'), undefined);
    await env.pass();
    assert.deepEqual(
      [
        manager.mayOpenLater(A, false),
        manager.mayOpenLater(absent, true),
        manager.mayOpenLater(absent, false),
      ],
      [true, true, false],
    );
    await assert.rejects(manager.delete(absent), STORAGE_ERROR);
    assert.throws(() => manager.createFuture(log, '/b'), STORAGE_ERROR);
  });

  it('takes a directory that has disappeared offline instead of creating it again for a log', async () => {
    const { manager, env } = await twoDirectories();
    env.disk.rename('/b', '/elsewhere');
    assert.equal(manager.getOrCreate(B, NEW).logDir, '/a');
    await env.pass();
    assert.deepEqual(manager.offlineLogDirs, ['/b']);
    assert.equal(env.disk.stat('/b'), undefined);
  });

  it('describes a directory that cannot be measured as offline', async () => {
    const { manager, env, log } = await twoDirectories();
    env.disks.break('/a');
    assert.deepEqual(
      manager.describe().map(({ online }) => online),
      [false, true],
    );
    await env.pass();
    await manager.checkpoints.lowerRecoveryPoint(log);
    assert.equal(await manager.checkpoints.writeBrokerEpoch(1), 1);
    env.disks.break('/b');
    assert.equal(await manager.checkpoints.writeBrokerEpoch(2), 0);
  });

  it('creates no log while a checkpoint lists an earlier one', async () => {
    const { manager } = await logBed([0]);
    const deleted = manager.delete(A);
    assert.throws(() => manager.getOrCreate(A, NEW), /still lists/);
    await Promise.all([deleted, manager.forgetEarlier(A)]);
    assert.deepEqual([manager.forgetEarlier(A), manager.getOrCreate(A, NEW).logEndOffset], [undefined, 0]);
  });

  it('touches no file after its shutdown', async () => {
    const { manager, env } = await logBed([0]);
    await manager.shutdown();
    env.disks.callsLeft = 0;
    await manager.shutdown();
    await manager.checkpoints.writeBrokerEpoch(1);
    assert.throws(() => manager.getOrCreate(B, NEW), /closing/);
    assert.deepEqual([manager.mayOpenLater(B, true), env.logged.error], [false, []]);
  });

  /** Restarts while one kind of disk call fails for one path. */
  itEach(
    async ([method, path, code = 'EIO']: ['readFile' | 'remove' | 'distrust', string, string?]) => {
      const env = logEnv();
      const options = { logDirs: ['/a', '/b'] };
      const earlier = await loadedManager(env, options);
      earlier.getOrCreate(A, NEW).appendAsLeader(testBatch(), 0);
      await earlier.shutdown();
      const original = env.disk[method]?.bind(env.disk);
      Object.assign(env.disk, {
        [method]: (asked: string) => {
          if (asked === path) throw ioError(code);
          return original?.(asked);
        },
      });
      return loadedManager(env, options).then(
        (manager) => manager.loadFindings().map(({ logDir }) => logDir),
        ({ message }) => message,
      );
    },
    [
      [
        'starts without a directory whose checkpoint cannot be read',
        ['readFile', '/a/recovery-point-offset-checkpoint'],
        ['/b'],
      ],
      [
        'starts without a directory whose leader epochs cannot be read',
        ['readFile', '/a/t-0/leader-epoch-checkpoint'],
        ['/b'],
      ],
      [
        'starts without a directory whose producer snapshot cannot be read',
        ['readFile', `/a/t-0/${offsetFileName(1, '.snapshot')}`],
        ['/b'],
      ],
      [
        'starts without a directory whose shutdown marker cannot be removed',
        ['remove', '/a/.kafka_cleanshutdown'],
        ['/b'],
      ],
      ['starts without a directory whose device cannot be found', ['distrust', '/a'], ['/b']],
      [
        'does not take a bug while loading for a disk error',
        ['readFile', '/a/recovery-point-offset-checkpoint', 'bug'],
        'bug',
      ],
      [
        'does not take a bug while removing the marker for one',
        ['remove', '/a/.kafka_cleanshutdown', 'bug'],
        'bug',
      ],
      ['does not take a bug while finding the device for one', ['distrust', '/a', 'bug'], 'bug'],
    ],
  );
});

it('the check for KRaft data leaves disk errors to the broker', () => {
  const { disk, disks } = recordingEnv();
  putFile(disk, '/b/meta.properties', 'version=1');
  disks.break('/a');
  assert.throws(() => refuseKraftData(disk, ['/a', '/b']), /migrate from-kraft/);
});

describe('of two logs of one partition', () => {
  itEach(
    async (copies: [Partial<UnifiedLog>, Partial<UnifiedLog>]) => {
      const resolver = new DuplicateLogResolver();
      const logs = new Map<string, UnifiedLog>();
      for (const topicPartition of [A, B]) {
        const copy = (index: 0 | 1) =>
          fake<UnifiedLog>({
            topicPartition,
            logDir: `/${index}`,
            topicId: TOPIC_ID,
            latestEpoch: 1,
            logEndOffset: 5,
            ...copies[index],
          });
        resolver.addDuplicate(copy(1), copy(0), logs);
      }
      assert.equal(
        (
          await resolver.settle(
            async () => null,
            ({ isClosed }) => !isClosed,
          )
        ).length,
        2,
      );
      return logs.get('t-0')?.logDir;
    },
    [
      ['the one with the later leader epoch is used', [{}, { latestEpoch: 2, logEndOffset: 1 }], '/1'],
      ['a longer one with an earlier epoch is not', [{}, { latestEpoch: 0, logEndOffset: 9 }], '/0'],
      ['the longer one is used in the same epoch', [{}, { logEndOffset: 6 }], '/1'],
      ['the first is used if they are equal', [{}, {}], '/0'],
      [
        'none is used if both directories have failed',
        [{ isClosed: true }, { isClosed: true, topicId: 'other' }],
        undefined,
      ],
    ],
  );
});

describe('the periodic tasks', () => {
  /** Starts the tasks, and returns the calls on the logs in the turn after the first interval. */
  async function calls(
    logs: {
      isClosed?: boolean;
      compact?: boolean;
      flushMs?: number;
      deletions?: number[];
      logDir?: string;
    }[],
  ) {
    const env = recordingEnv();
    const seen: string[] = [];
    const fakes = logs.map(({ isClosed = false, compact = false, flushMs = 11, deletions = [], logDir }) =>
      fake<UnifiedLog>({
        isClosed,
        logDir,
        config: { compact, flushMs },
        lastFlushMs: env.clock.nowMs(),
        flush: () => seen.push('flush'),
        applyRetention: () => undefined,
        prepareDeletion: () => undefined,
        deleteOldSegments: () => {
          seen.push('retention');
          return deletions.shift() ?? 0;
        },
      }),
    );
    new LogTasks(
      env,
      logManagerOptions({ retentionCheckIntervalMs: 10, flushSchedulerIntervalMs: 10 }),
      fake({ logs: () => fakes }),
    ).start();
    env.time.advance(10);
    await settle();
    return seen;
  }
  itEach(calls, [
    ['repeat retention until nothing is deleted', [{ deletions: [1] }], ['retention', 'retention']],
    ['leave compacted logs to the cleaner', [{ compact: true }], []],
    [
      'flush each log once at flush.ms',
      ['/a', '/b'].map((logDir) => ({ logDir, compact: true, flushMs: 10 })),
      ['flush', 'flush'],
    ],
    ['skip closed logs', [{ isClosed: true, flushMs: 10 }], []],
  ]);

  it('spread many logs and many deletions over several turns', async () => {
    assert.ok((await calls(Array(1000).fill({}))).length < 1000);
    assert.ok((await calls([{ deletions: Array(9).fill(50) }])).length < 9);
  });
});

describe('the log cleaner', () => {
  const { backoffMs } = DEFAULT_CLEANER_CONFIG;
  function fill(log: UnifiedLog, segments: number): void {
    for (let count = 0; count < segments; count++) {
      appendKeyed(log, { records: [['k', 'v']] });
      log.roll();
    }
  }
  async function dirty() {
    const bed = await logBed([], compactedConfig());
    await bed.env.pass();
    fill(bed.log, 2);
    return bed;
  }
  const changed = (threads: number, enabled = true) => ({ ...DEFAULT_CLEANER_CONFIG, threads, enabled });

  itEach(
    async (before: (bed: LogBed) => unknown) => {
      const bed = await dirty();
      await before(bed);
      await bed.env.pass(backoffMs);
      return bed.log.cleanable.cleanedOffset;
    },
    [
      ['cleans up to the active segment', () => undefined, 2],
      [
        'stays paused until every pause has ended',
        ({ manager }) => {
          manager.pauseCleaning(A);
          manager.pauseCleaning(A);
          manager.resumeCleaning(A);
        },
        undefined,
      ],
      [
        'resets an impossible checkpoint even if it does not clean',
        ({ log }) => {
          log.updateConfig(compactedConfig({ minCleanableDirtyRatio: 1 }));
          log.cleanable.cleanedOffset = 9;
        },
        0,
      ],
      [
        'stops when it is disabled',
        ({ manager }) => manager.updateCleanerConfig(changed(1, false)),
        undefined,
      ],
      [
        'skips a log that is paused just after it was chosen',
        ({ manager, log }) => {
          const guard = log.cleanable.guard.bind(log.cleanable);
          log.cleanable.guard = (what, action) => {
            if (what !== 'clean') manager.pauseCleaning(A);
            return guard(what, action);
          };
        },
        undefined,
      ],
      [
        'skips a log that cannot be read',
        ({ log }) => {
          log.cleanable.guard = () => {
            throw storageError('too many open files');
          };
        },
        undefined,
      ],
    ],
  );

  it('has only the workers of its last configuration, and none after its stop', async () => {
    const env = recordingEnv();
    const cleaner = new LogCleaner(env, changed(1), fake({ logs: () => [] }));
    await Promise.all([cleaner.reconfigure(changed(2)), cleaner.reconfigure(changed(3))]);
    assert.equal(env.time.timersSet, 3);
    await Promise.all([cleaner.reconfigure(changed(2)), cleaner.stop()]);
    assert.equal(env.time.timersSet, 0);
  });

  it('cleans the dirtiest log first', async () => {
    const { manager, log, env } = await dirty();
    log.cleanable.cleanedOffset = 1;
    for (const partition of [1, 2]) fill(manager.getOrCreate({ topic: 't', partition }, NEW), 2);
    await env.pass(backoffMs);
    assert.deepEqual(
      env.logged.info.filter((line) => line.startsWith('Cleaned')),
      [1, 2, 0].map((partition) => `Cleaned /data/t-${partition}`),
    );
  });

  for (const length of [0, -1, 1e6]) {
    it(`reports a log with a batch of length ${length} as uncleanable, until it is deleted`, async () => {
      const { manager, log, env } = await dirty();
      await env.pass();
      const field = Buffer.alloc(4);
      field.writeInt32BE(length);
      env.disk
        .open(`${log.directory}/${offsetFileName(0, '.log')}`, 'write')
        .write([field], BatchField.length);
      await env.pass(backoffMs);
      assert.match(manager.cleanerState.uncleanable[0]?.reason ?? '', /invalid batch size/);
      await manager.delete(A);
      await env.pass(backoffMs);
      assert.deepEqual(manager.cleanerState.uncleanable, []);
    });
  }

  it('compacts old messages in several rounds, and removes tombstones after delete.retention.ms', async () => {
    const config = compactedConfig({ messageFormatMagic: 1, deleteRetentionMs: backoffMs });
    const { log, env } = await logBed([], config, {
      cleaner: { ...DEFAULT_CLEANER_CONFIG, dedupeBufferBytes: 3 * 24 },
    });
    log.cleanable.isFullyReplicated = () => true;
    const clean = async (...records: KeyValue[]) => {
      const drafts = records.map(([key, value], index) => ({
        offset: log.logEndOffset + index,
        timestamp: 1,
        key: key === null ? null : Buffer.from(key),
        value: value === null ? null : Buffer.from(value),
      }));
      log.appendAsLeader(buildLegacySet(drafts, { magic: 1, compression: 'gzip' }), 0);
      log.updateHighWatermark(log.logEnd);
      log.roll();
      await env.pass(backoffMs);
      log.updateConfig({ ...config, segmentBytes: 150 });
      return dataOf(log);
    };
    assert.deepEqual(await clean([null, '1'], ['a', '1'], ['b', '1'], ['a', '2'], ['b', null]), [
      '3 a=2',
      '4 b=null',
    ]);
    assert.deepEqual(await clean(['c', '1']), ['3 a=2', '4 b=null', '5 c=1']);
    assert.deepEqual(await clean(['c', '2']), ['3 a=2', '6 c=2']);
  });

  it('does not bring back segments that were deleted during a cleaning', async () => {
    const { log, env } = await dirty();
    const { cleanable } = log;
    const steps = cleanable.replace([cleanable.createCleaned(0)], cleanable.segmentsIn(0, 2));
    steps.next();
    log.maybeIncrementLogStartOffset(1, 'test');
    runRetention(log);
    assert.throws(() => steps.next(), CleaningAbortedError);
    assert.deepEqual(
      env.disk.list(log.directory).filter((name) => name.endsWith('.cleaned')),
      [],
    );
  });
});
