import assert from 'node:assert/strict';
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { exampleOf, subjectLinks } from '../../support/docs/subjects.ts';
import { ROOT } from '../../support/paths.ts';

const read = (path: string): string => readFileSync(join(ROOT, path), 'utf8');

describe('the page of subjects', () => {
  const rows = read('docs/getting-started/subjects.md')
    .split('\n')
    .filter((line) => line.startsWith('| ') && !line.startsWith('| Subject |'))
    .map((line) => {
      const [, , lessons = '', folders = ''] = line.split('|').map((cell) => cell.trim());
      return {
        lessons: lessons.split('; ').filter(Boolean),
        folders: folders.replaceAll('`', '').split(', '),
      };
    });

  it('links each subject to an example that has output and no hidden code', () => {
    assert.notEqual(subjectLinks().length, 0);
    for (const link of subjectLinks()) assert.doesNotThrow(() => exampleOf(link));
  });

  it('may not link a section that has nothing to run', () => {
    assert.throws(() => exampleOf('subjects.md#kafka'), /no command or program with its output/);
  });

  it('names an existing source folder for each subject', () => {
    assert.notEqual(rows.length, 0);
    for (const folder of rows.flatMap(({ folders }) => folders))
      assert.ok(folder.startsWith('src/') && existsSync(join(ROOT, folder)), `no folder "${folder}"`);
  });

  it("names exactly the lab's lessons, by their English titles", () => {
    // Read as text, because the module is part of the browser's page and follows its language.
    const source = read('src/console/page/areas/lab/lessons/instructions.ts');
    const titles = [...source.matchAll(/title: \[\s*(['"])(.+?)\1/g)].map((match) => match[2]);
    assert.deepEqual(new Set(rows.flatMap(({ lessons }) => lessons)), new Set(titles));
  });
});
