import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { DiskFullError, DiskSpace, type SpaceState } from '../../../../src/kafka/log/common/disk-space.ts';
import { testBatch } from '../../../support/kafka/log-batches.ts';
import { logBed } from '../../../support/kafka/log-bed.ts';
import { logEnv } from '../../../support/kafka/log-env.ts';
import { itEach } from '../../../support/kafka/rule-tables.ts';
import { settle } from '../../../support/settle.ts';

const MIB = 2 ** 20;
const TIB = 2 ** 40;

function volumeOf(totalBytes: number, setting?: number) {
  const env = logEnv();
  const volume = { totalBytes, usableBytes: 0, privilegedBytes: 0 };
  let measurements = 0;
  env.disk.volume = () => volume;
  const space = new DiskSpace(env, '/data', {
    setting: () => setting,
    measured: () => measurements++,
    refused() {},
  });
  const report = async (...mebibytes: number[]) => {
    for (const free of mebibytes) {
      volume.usableBytes = free * MIB;
      await space.measure();
    }
    return (['client', 'copy', 'internal'] as const).filter((kind) => !space.hasRoom(kind, 100));
  };
  return { space, volume, report, measurements: () => measurements };
}

it('producers stop at the reserve, followers at half of it, and coordinators last', async () => {
  const { report } = volumeOf(TIB);
  assert.deepEqual(await report(100, 64), []);
  assert.deepEqual(await report(63), ['client']);
  assert.deepEqual(await report(31), ['client', 'copy']);
  assert.deepEqual(await report(3), ['client', 'copy', 'internal']);
  assert.deepEqual(await report(64.1), ['client']);
  assert.deepEqual(await report(65), []);
});

it('a measurement waits for the writes whose bytes it replaces', async () => {
  const { space, volume, report } = volumeOf(TIB);
  await report(200, 100);
  const settled = async () => {
    await settle();
    volume.usableBytes = 60 * MIB;
  };
  space.wrote(40 * MIB, { isSettled: false, settled });
  await space.measure();
  assert.equal(space.isFull, true);
});

it('after a refusal, followers resume when producers do, each time', async () => {
  const { space, report } = volumeOf(TIB);
  for (let round = 0; round < 2; round++) {
    await report(100, 31);
    space.refuse('copy', 100, { topic: 'traces', partition: 0 });
    assert.deepEqual(await report(63), ['client', 'copy']);
    assert.deepEqual(await report(65), []);
  }
});

it('the state follows the free space down and up, with margins, each time', async () => {
  const { space, report } = volumeOf(TIB);
  assert.equal(space.state, 'unconfirmed');
  await report(63, 63);
  assert.equal(space.state, 'unconfirmed-low');
  const round = [
    [575, 'low'],
    [576, 'enough'],
    [512, 'enough'],
    [511, 'low'],
    [63, 'full'],
    [64.1, 'full'],
    [64.25, 'low'],
    [64, 'low'],
  ] as const;
  for (const [free, state] of [...round, ...round]) {
    await report(free);
    assert.equal(space.state, state, `with ${free} MiB`);
  }
});

it('a fetch response that exceeds ample free space stops followers only until the next measurement', async () => {
  const { space, report } = volumeOf(TIB);
  await report(1000, 900);
  space.refuse('copy', 900 * MIB, { topic: 'traces', partition: 0 });
  assert.deepEqual([space.state, space.hasRoom('copy', 100)], ['enough', false]);
  assert.deepEqual(await report(900), []);
});

it('the reserve for partitions is at most a quarter of the volume', async () => {
  const { space, report } = volumeOf(32 * MIB);
  space.logCount = 1000;
  assert.deepEqual(await report(30, 8), []);
  assert.deepEqual(await report(7.9), ['client']);
});

it('nothing is refused for a size that is constant, absent or implausible, or without a reserve', async () => {
  assert.deepEqual(await volumeOf(TIB).report(0, 0), []);
  assert.deepEqual(await volumeOf(TIB).report(1, 1), []);
  assert.deepEqual(await volumeOf(0, MIB).report(1, 0), []);
  assert.deepEqual(await volumeOf(MIB).report(1, 0), []);
  assert.deepEqual(await volumeOf(TIB, 0).report(100, 0), []);
});

it("root's reserved blocks count as free", async () => {
  const { volume, report } = volumeOf(TIB);
  volume.privilegedBytes = TIB / 20;
  assert.deepEqual(await report(100, 0), []);
});

it('a large volume that is 99 % full is not low, and small writes do not measure it', async () => {
  const { space, report, measurements } = volumeOf(TIB);
  await report(10_001, 10_000);
  for (let count = 0; count < 1000; count++) await space.wrote(1000);
  assert.deepEqual([space.isLow, space.dueMeasurement(), measurements()], [false, undefined, 2]);
});

it('producers wait for a measurement, and are not refused on an estimate', async () => {
  const { space, report } = volumeOf(TIB);
  await report(100, 80);
  space.wrote(20 * MIB);
  assert.ok(space.hasRoom('client', MIB));
  assert.notEqual(space.dueMeasurement(), undefined);
  await space.dueMeasurement();
  assert.equal(space.dueMeasurement(), undefined);
});

describe('the measurements of a volume of 1,000 MiB with a reserve of 10 MiB', () => {
  itEach(
    async (reports: number[]) => {
      const { space, report } = volumeOf(1000 * MIB, 10 * MIB);
      await report(...reports);
      return [space.state, space.isLow, space.freeBytes / MIB, space.reserveBytes / MIB];
    },
    [
      ['may show an empty volume', [1000], ['unconfirmed', false, 1000, 10]],
      ['may show no free byte', [500, 0], ['full', true, 0, 10]],
      ['are ignored below 0', [500, -1], ['unconfirmed', false, Infinity, 0]],
      ['are ignored above its size', [500, 1001], ['unconfirmed', false, Infinity, 0]],
      ['are not confirmed by differing from an ignored one', [-1, 500], ['unconfirmed', false, 500, 10]],
      ['stay confirmed when the first value returns', [500, 400, 500], ['enough', false, 500, 10]],
    ],
  );
});

it('a volume without a size has no reserve', async () => {
  const { space, report } = volumeOf(0, MIB);
  await report(0);
  assert.deepEqual([space.freeBytes, space.reserveBytes, space.isPlaceholder(0)], [Infinity, 0, false]);
});

it('free space that stays constant after as much was written is ignored', async () => {
  const { space, report } = volumeOf(TIB);
  await report(1);
  space.wrote(MIB);
  await report(1);
  assert.equal(space.freeBytes, Infinity);
});

describe('a log on a full disk', () => {
  it("stores a coordinator's records in the space that a producer may not use", async () => {
    const { manager } = await logBed();
    const log = manager.getOrCreate(
      { topic: '__consumer_offsets', partition: 0 },
      { isNew: true, topicId: undefined },
    );
    log.space.hasRoom = (kind) => kind === 'internal';
    assert.throws(() => log.appendAsLeader(testBatch(), 0), DiskFullError);
    log.appendAsLeader(testBatch(), 0, 'coordinator');
    assert.equal(log.logEndOffset, 1);
  });

  itEach(
    async ({
      state = 'full',
      freeBytes = 90,
      compact = true,
      epochs = [0],
      ageMs = 2000,
      logStart = 0,
    }: {
      state?: SpaceState;
      freeBytes?: number;
      compact?: boolean;
      epochs?: number[];
      ageMs?: number;
      logStart?: number;
    }) => {
      const { log, env } = await logBed([], { compact, segmentMs: 1000 });
      for (const epoch of epochs) log.appendAsLeader(testBatch({ timestamp: env.clock.nowMs() }), epoch);
      log.updateHighWatermark(log.logEndOffset);
      log.maybeIncrementLogStartOffset(logStart, 'test');
      env.time.advance(ageMs);
      Object.assign(log.space, { state, freeBytes, reserveBytes: 100 });
      const { active } = log.cleanable.segments;
      log.applyRetention();
      return log.cleanable.segments.active !== active;
    },
    [
      ['rolls for the cleaner after segment.ms', {}, true],
      ['does not roll earlier', { ageMs: 500 }, false],
      ['does not roll unless it is compacted', { compact: false }, false],
      ['also rolls just above the reserve', { state: 'low', freeBytes: 140 }, true],
      ['does not roll once the disk is no longer nearly full', { state: 'low', freeBytes: 150 }, false],
      ['does not roll an empty segment', { epochs: [] }, false],
      ['rolls when all its records are trimmed', { compact: false, logStart: 1 }, true],
    ],
  );
});

it('a refused follower stays refused just above the reserve, where producers are not', async () => {
  const { space, report } = volumeOf(TIB);
  await report(100, 64.1);
  space.refuse('copy', 60 * MIB, { topic: 'traces', partition: 0 });
  assert.deepEqual(await report(64.1), ['copy']);
});
