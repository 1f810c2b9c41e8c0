import { strict as assert } from 'node:assert';
import { describe, test } from 'node:test';
import { checkFile } from '../support/golden-checks/check.ts';
import { DRAWN_ROOT, GOLDEN_ROOT, GoldenDirectory } from '../support/golden-checks/tree.ts';
import { RUNS_ALL_SEEDS } from '../support/seeds.ts';
import { goldenChecks } from './checks/index.ts';

/** The dumps of damaged copies of one data directory, which decode mostly the same transactions and znodes. */
const REPEATED_DUMPS = /^zookeeper\/datadirs\/(?:corrupt|empty|no-snapshot|torn|truncated).*\.jsonl\.gz$/;

function checkAll(directory: GoldenDirectory): void {
  for (const path of directory.paths()) {
    if (!goldenChecks.some((check) => check.matches(path))) continue;
    if (!RUNS_ALL_SEEDS && REPEATED_DUMPS.test(path)) continue;
    test(path, async () => {
      const result = await checkFile(directory.file(path), goldenChecks);
      assert(result !== undefined, `no check applies to ${path}`);
      const shown = result.failures.slice(0, 5).map(({ label, error }) => `${label}: ${String(error)}`);
      const failed = result.failures.length;
      assert(
        failed === 0,
        [`${failed} of ${failed + result.passed} cases of ${path} failed`, ...shown].join('\n'),
      );
      assert(result.passed > 0, `${path} has no cases`);
    });
  }
}

describe('golden data', () => {
  checkAll(new GoldenDirectory(GOLDEN_ROOT));

  test('every check has a file', () => {
    const paths = new GoldenDirectory(GOLDEN_ROOT).paths();
    for (const check of goldenChecks) assert(paths.some(check.matches), `no file for ${check.name}`);
  });
});

describe('golden data with other names, sizes and sessions', () => {
  if (RUNS_ALL_SEEDS) checkAll(new GoldenDirectory(DRAWN_ROOT));
});
