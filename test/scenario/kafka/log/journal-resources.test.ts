import assert from 'node:assert/strict';
import { describe } from 'node:test';
import { JOURNAL_LIMITS } from '../../../../src/kafka/log/journal/journal.ts';
import { journalDirectoryOf } from '../../../../src/kafka/log/journal/journal-files.ts';
import { test } from '../../../support/kafka/journal-bed.ts';

const MIB = 1024 * 1024;

describe('the journal on a small volume', () => {
  test(
    'takes at most a 64th of the free space for each file',
    async (bed, log) => {
      for (let count = 0; count < 40; count++) await bed.write(log, ['x'.repeat(100_000)]);
      const sizes = bed.journalPaths.map((path) => bed.file(path).size);
      assert.ok(sizes.length === 2 && sizes.every((size) => size <= MIB), `sizes: ${sizes}`);
    },
    (bed) => Object.assign(bed.host.disk.faults, { capacityBytes: 64 * MIB }),
  );

  test(
    'is removed once the volume is nearly full, and its records stay',
    async (bed, log) => {
      await bed.write(log, ['a']);
      const other = await bed.log(1);
      while (!other.space.isNearlyFull) await bed.write(other, ['x'.repeat(300_000)]);
      assert.equal(bed.journalPaths.length, 1);
      await bed.sim.advance(JOURNAL_LIMITS.fileAgeMs / 4);
      assert.deepEqual(bed.journalPaths, []);
      bed.losePower();
      await bed.start();
      assert.deepEqual(await bed.values(), ['a']);
    },
    (bed) => Object.assign(bed.host.disk.faults, { capacityBytes: 12 * MIB }),
  );
});

describe('a stop', () => {
  test(
    'closes a journal that must stay, so that Windows can move its directory',
    async (bed, log) => {
      await bed.write(log, ['a']);
      bed.failSyncs((path) => path.endsWith('.log'));
      await bed.manager.shutdown();
      bed.host.env.disk.rename(journalDirectoryOf('/data'), '/data/moved');
      assert.equal(bed.host.disk.tree.list('/data/moved').length, 1);
    },
    (bed) => Object.assign(bed.host.disk, { protectsOpenFiles: true }),
  );

  for (let delayMs = 0; delayMs <= 120; delayMs += 10) {
    test(
      `completes ${delayMs} ms into a checkpoint, and keeps the records`,
      async (bed, log) => {
        // Each commit takes a block, so the last one starts the second file.
        const values = [...'abcdefgh'];
        Object.assign(bed.host.disk.faults, { minSyncMs: 10, maxSyncMs: 10 });
        for (const value of values.slice(0, -1)) await bed.write(log, [value]);
        // The stop may close the log before it has confirmed this append.
        const written = bed
          .write(log, values.slice(-1))
          .catch(({ message }) => assert.match(message, /is closed/));
        await bed.sim.advance(delayMs);
        await Promise.all([bed.manager.shutdown(), written]);
        bed.losePower();
        await bed.start();
        assert.deepEqual([await bed.values(), bed.problems], [values, []]);
      },
      (bed) => Object.assign(bed.options, { journalLimits: { ...JOURNAL_LIMITS, fileBytes: 32_768 } }),
    );
  }
});
