import assert from 'node:assert/strict';
import { existsSync, readFileSync } from 'node:fs';
import { join, posix } from 'node:path';
import { describe, it } from 'node:test';
import { anchors, relativeLinks } from '../../support/docs/links.ts';
import { pagePaths } from '../../support/docs/run-page.ts';
import { ROOT } from '../../support/paths.ts';

const read = (path: string): string => readFileSync(join(ROOT, path), 'utf8');

describe('links of the documentation', () => {
  for (const page of [...pagePaths(), 'CHANGELOG.md', 'CONTRIBUTING.md', 'SECURITY.md']) {
    it(`${page} has no broken link`, () => {
      const broken = relativeLinks(read(page)).filter(({ file, anchor }) => {
        const target = file === '' ? page : posix.join(posix.dirname(page), file);
        return (
          !existsSync(join(ROOT, target)) || (anchor !== undefined && !anchors(read(target)).includes(anchor))
        );
      });
      assert.deepEqual(broken, []);
    });
  }

  it('the manual has no link to the internals, which the package omits', () => {
    const isInternal = (path: string) => path.startsWith('docs/internals');
    const links = [...pagePaths(), 'CHANGELOG.md']
      .filter((page) => /^(docs\/|README|CHANGELOG)/.test(page) && !isInternal(page))
      .flatMap((page) => relativeLinks(read(page)).map(({ file }) => ({ page, file })))
      .filter(({ page, file }) => isInternal(posix.join(posix.dirname(page), file)));
    assert.deepEqual(links, []);
  });

  it('the indexes list every page', () => {
    const listed = new Set(
      ['docs', 'docs/internals'].flatMap((folder) =>
        relativeLinks(read(`${folder}/README.md`)).map(({ file }) => `${folder}/${file}`),
      ),
    );
    const missing = pagePaths().filter((page) => !page.includes('README') && !listed.has(page));
    assert.deepEqual(missing, []);
  });
});
