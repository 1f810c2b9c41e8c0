import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { it } from 'node:test';
import { SOFTWARE_VERSION } from '../../../src/base/software-version.ts';
import { BROKEN_PAGES, withoutUpgradeStep } from '../../compat/last-release/broken-pages.ts';
import { repositoryPath } from '../../support/paths.ts';

it("the changelog has the upgrade step of each broken page of the last release's manual", () => {
  const changelog = readFileSync(repositoryPath('CHANGELOG.md'), 'utf8');
  assert.deepEqual(withoutUpgradeStep(BROKEN_PAGES, changelog, SOFTWARE_VERSION), []);
});

it('a step counts only under "Upgrade" of the version', () => {
  const changelog =
    '## 2.0\n\n### Upgrade\n\nset a\n\n### Fixed\n\nset b\n\n## 1.0\n\n### Upgrade\n\nset c\n';
  const pages = ['set a', 'set b', 'set c', ''].map((step) => ({ page: 'page.md', step }));
  assert.deepEqual(withoutUpgradeStep(pages, changelog, '2.0'), pages.slice(1));
});
