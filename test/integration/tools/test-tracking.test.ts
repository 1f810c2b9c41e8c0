import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { it } from 'node:test';
import { pathToFileURL } from 'node:url';
import { repositoryPath } from '../../support/paths.ts';

const TRACKING = pathToFileURL(repositoryPath('tools/test/tracking.mjs')).href;

it('a process of tests fails when one of them ends it, whatever the status', () => {
  const statusOf = (code: string) => spawnSync(process.execPath, ['--import', TRACKING, '-e', code]).status;
  assert.deepEqual(['0', 'process.exit(0)', 'process.exit(9)'].map(statusOf), [0, 1, 9]);
});
