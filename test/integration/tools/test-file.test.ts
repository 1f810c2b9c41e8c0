import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { it } from 'node:test';
import { Workspace } from '../../../tools/workspace.ts';
import { builtPath, builtUrl, readBuilt } from '../../support/built.ts';
import { repositoryPath } from '../../support/paths.ts';

const SAMPLE = `import { it } from 'node:test';
interface Removed {
  readonly line: number;
}
it('passes', () => {
  using resource: Disposable = { [Symbol.dispose]() {} };
});
it('fails', () => {
  throw new Error('expected');
});
`;

function runTestFile(...args: string[]) {
  const { NODE_TEST_CONTEXT: _, ...env } = process.env;
  const tool = repositoryPath('tools/test/file.mjs');
  return spawnSync(process.execPath, [tool, ...args], { encoding: 'utf8', env });
}

it('test:file runs TypeScript with source maps, and passes on a name pattern', (t) => {
  const workspace = new Workspace('test-file');
  t.after(() => workspace.remove());
  const file = workspace.file('sample.test.ts', SAMPLE);
  const { status, stdout } = runTestFile(file);
  assert.equal(status, 1);
  assert.match(stdout, /Error: expected\n.*sample\.test\.ts:9:9/);
  assert.equal(runTestFile(file, '--test-name-pattern', 'passes').status, 0);
});

it('test:file refuses a path that is not a file', () => {
  const { status, stderr } = runTestFile('closest-word');
  assert.equal(status, 2);
  assert.match(stderr, /is not a file.*npm test -- WORD/);
});

it('built.ts can replace every export of package-file.ts', async () => {
  const packageFile = await import(builtUrl('src/env/node/package-file.js'));
  assert.deepEqual(Object.keys(packageFile), ['builtPath', 'readBuilt']);
  assert.equal(builtPath('page/index.html'), packageFile.builtPath('page/index.html'));
  assert.deepEqual(await readBuilt('page/index.html'), await packageFile.readBuilt('page/index.html'));
});
