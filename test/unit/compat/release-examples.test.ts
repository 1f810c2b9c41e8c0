import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { RELEASES } from '../../../tools/peers/earlier-release.ts';
import { Workspace } from '../../../tools/workspace.ts';
import { blocksToCompile, distinctExamples } from '../../compat/releases/examples.ts';
import {
  type Example,
  readRecordedExamples,
  writeRecordedExamples,
} from '../../support/docs/recorded-examples.ts';
import { repositoryPath } from '../../support/paths.ts';

function page(name: string, line: number, text: string): Example {
  return { name, needsServers: false, blocks: [{ page: name, line, language: 'ts', text, directives: [] }] };
}

describe('the examples of earlier releases', () => {
  it('include the README and the sample configuration of each release', () => {
    for (const release of RELEASES) {
      const { pages, files } = readRecordedExamples(repositoryPath(`test/golden/releases/${release}`));
      assert.ok(
        pages.some(({ name }) => name === 'README.md'),
        `release ${release}`,
      );
      assert.ok('config/server.properties' in files, `release ${release}`);
    }
  });

  it('are not recorded without pages or without files', (context) => {
    const workspace = new Workspace('examples');
    context.after(() => workspace.remove());
    assert.throws(
      () => writeRecordedExamples(workspace.path, { pages: [page('a', 1, '')], files: {} }),
      /0 files/,
    );
    assert.throws(() => writeRecordedExamples(workspace.path, { pages: [], files: { a: '' } }), /0 pages/);
  });

  it('run once if they are equal, unless they use the files of their release', () => {
    const texts = ['old', 'old', 'new', 'examples/a.mjs', 'examples/a.mjs'];
    const examples = texts.map((text, index) => page(`${index + 1}/a`, index, text));
    assert.deepEqual(distinctExamples(examples), examples.slice(1));
  });

  it('are compiled if they run or have code that no other compiled example has', () => {
    const examples = [page('1/a', 1, 'old'), page('2/a', 5, 'old'), page('3/a', 5, 'new')];
    const compiled = (running: Example[]): string[] =>
      blocksToCompile(examples, running).map((block) => block.page);
    assert.deepEqual(compiled([]), ['1/a', '3/a']);
    assert.deepEqual(compiled(examples.slice(1, 2)), ['2/a', '3/a']);
    assert.deepEqual(compiled(examples), ['1/a', '2/a', '3/a']);
  });
});
