/** Runs a page as a reader does who has only a clone of the repository. */
import { dirname, join } from 'node:path';
import type { Workspace } from '../../../tools/workspace.ts';
import { ROOT } from '../paths.ts';
import { type Block, isRun } from './page.ts';

const INSTALL = /^npm ci && /;

function installs(block: Block): boolean {
  return isRun(block) && INSTALL.test(block.text);
}

export function startsInClone(blocks: readonly Block[]): boolean {
  return blocks.some(installs);
}

/**
 * Adds blocks that make the page's directory a git repository, and check that the page leaves it unchanged.
 * Links to the checkout's build and dependencies replace `npm ci`.
 */
export function inClone(workspace: Workspace, page: string, blocks: readonly Block[]): Block[] {
  const script = (text: string): Block => ({ page, line: 0, language: 'sh', text, directives: [] });
  const outside = workspace.dir(`user-of-${page.replaceAll(/\W/g, '-')}`);
  const searched = [dirname(process.execPath), process.env['PATH']].join(':');
  // PATH gets single programs, because Node's directory may have a global installation of the package.
  const setup = script(`
cp -R '${ROOT}'/{.gitignore,package.json,bin} .
ln -s '${ROOT}'/{dist,node_modules,tools} .
for name in node npm git sh bash; do ln -s "$(PATH='${searched}' command -v $name)" '${outside}'; done
export PATH='${outside}' npm_config_cache='${join(outside, 'cache')}'
export npm_config_offline=true npm_config_update_notifier=false
git init --quiet
git add --all
git -c user.name=test -c user.email=test@example.invalid commit --quiet --message clone
`);
  return [
    ...blocks.flatMap((block) =>
      installs(block) ? [setup, { ...block, text: block.text.replace(INSTALL, '') }] : block,
    ),
    script('git status --porcelain\n'),
    { page, line: 0, language: 'text', text: '', directives: [] },
  ];
}
