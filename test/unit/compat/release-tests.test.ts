import assert from 'node:assert/strict';
import { dirname } from 'node:path';
import { describe, it } from 'node:test';
import { Workspace } from '../../../tools/workspace.ts';
import { ImportRedirector } from '../../compat/releases/tests/imports.ts';
import { classify, wordsFor } from '../../compat/releases/tests/selection.ts';
import { SourceTree } from '../../compat/releases/tests/source-tree.ts';
import { unexpectedFailures, unusedExceptions } from '../../compat/releases/tests/verdict.ts';

const importOf = (name: string, file: string) => `import { ${name} } from '../src/${file}.ts';`;

describe('the tests of earlier releases', () => {
  it('import a public name from its entry point, and are left out if they import internals', (t) => {
    const workspace = new Workspace();
    t.after(() => workspace.remove());
    for (const [path, text] of Object.entries({
      'old/package.json': '{ "types": "./dist/types/index.d.ts" }',
      'old/src/index.ts': `export { open as connect } from '${'./client.ts'}';`,
      'old/src/client.ts': 'export const open = 1, retry = 2;',
      'old/test/a.test.ts': importOf('open', 'client'),
      'old/test/b.test.ts': importOf('open, retry', 'client'),
      'new/src/moved.ts': 'export const open = 1, retry = 2;',
    })) {
      workspace.dir(dirname(path));
      workspace.file(path, text);
    }
    const release = new SourceTree(workspace.dir('old'));
    const redirector = new ImportRedirector(release, new SourceTree(workspace.dir('new')));
    const files = release.list('test', '.ts').map((path) => redirector.redirect(path));
    assert.equal(
      files[1]?.text,
      `${importOf('connect as open', 'index')} ${importOf('retry as retry', 'moved')}`,
    );
    assert.deepEqual(
      classify(files).map(({ whyLeftOut }) => whyLeftOut),
      [undefined, 'test internals'],
    );
  });

  it('are selected by release, by path, or by both', () => {
    assert.deepEqual(wordsFor(3, '4,streams,3/cli/'), ['streams', 'cli/']);
    assert.deepEqual(wordsFor(4, '4,3/cli/'), ['']);
    assert.deepEqual(wordsFor(2, 'streams,2/cli/'), ['cli/']);
  });

  it('may fail only as an exception says, and must then fail', () => {
    const exceptions = [
      {
        kind: 'compatible change' as const,
        releases: [4],
        file: 'a.test.ts',
        test: 'sends',
        failure: 'old text',
        reason: 'reworded',
      },
    ];
    const problemsOf = (outcome: { failure?: string }) => {
      const results = [{ path: 'test/a.test.ts', name: 'sends', ...outcome }];
      return [unexpectedFailures(results, exceptions).length, unusedExceptions(results, exceptions).length];
    };
    assert.deepEqual(problemsOf({ failure: 'expected old text' }), [0, 0]);
    assert.deepEqual(problemsOf({ failure: 'timeout' }), [1, 1]);
    assert.deepEqual(problemsOf({}), [0, 1]);
  });
});
