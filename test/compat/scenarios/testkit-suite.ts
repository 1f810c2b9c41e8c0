import assert from 'node:assert/strict';
import { join } from 'node:path';
import { run } from '../../../tools/peers/process.ts';
import type { Scenario } from '../scenario.ts';

const TESTS = 200;
/** As a runner takes two files at a time on two cores. */
const FILES = 2;
const LIMIT_MS = 10_000;

export const testkitSuiteScenario: Scenario = {
  name: `test kit, ${TESTS} tests`,
  shows:
    'each produces and consumes in a group on a clean cluster, every fifth with kafkajs; all in less than 10 s',
  fullOnly: true,
  runsAlone: true,
  async run({ toolbox }) {
    const args = ['--test-reporter=tap', join(toolbox.root, 'dist/test/support/testkit/suite-of-users.js')];
    const each = TESTS / FILES;
    const beganMs = performance.now();
    const runs = Array.from({ length: FILES }, () =>
      run(process.execPath, args, { env: { TESTS: String(each) } }),
    );
    for (const { stdout } of await Promise.all(runs))
      assert.match(stdout, new RegExp(`# pass ${each}\n# fail 0\n`));
    const tookMs = performance.now() - beganMs;
    const figure = `${(tookMs / 1000).toFixed(1)} s in ${FILES} files at a time, with the start of Node`;
    assert.ok(tookMs < LIMIT_MS, figure);
    return figure;
  },
};
