/** Runs the examples of the last release's manual on today's code. */
import assert from 'node:assert/strict';
import { existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { mapConcurrently } from '../../../src/base/concurrency-limiter.ts';
import { SOFTWARE_VERSION } from '../../../src/base/software-version.ts';
import { extractRelease, LAST_RELEASE } from '../../../tools/peers/earlier-release.ts';
import { run } from '../../../tools/peers/process.ts';
import { Missing, type Toolbox } from '../../../tools/peers/toolbox.ts';
import { Workspace } from '../../../tools/workspace.ts';
import { needsServers } from '../../support/docs/describe-pages.ts';
import { readManual } from '../../support/docs/manual.ts';
import { type Block, PageError, readBlocks } from '../../support/docs/page.ts';
import { readPages, runPage } from '../../support/docs/run-page.ts';
import { compileSnippets, installPackage } from '../../support/docs/snippets.ts';
import type { Scenario } from '../scenario.ts';
import { BROKEN_PAGES, withoutUpgradeStep } from './broken-pages.ts';

const PAGES_AT_A_TIME = 2;
const PROGRAM_TIMEOUT_MS = 1_800_000;

const scenario = (name: string): readonly string[] => ['test/compat/main.js', '--no-skips', '--only', name];

/** Pages that need other packages or programs, and the program in `dist` that runs them. */
const OTHER_PAGES: readonly (readonly [readonly string[], readonly string[]])[] = [
  [['docs/testing/python.md'], scenario('test kit, Python, plain wheel')],
  [['docs/testing/java.md'], scenario('test kit, Java')],
  [['docs/testing/test-kit.md'], scenario('documentation with vitest')],
  [['docs/testing/jest.md'], scenario('documentation with jest')],
  [['docs/testing/nestjs.md'], scenario('CommonJS NestJS project')],
  [
    ['migrating-from-kafkajs', 'nestjs', 'express', 'bundling'].map((name) => `docs/clients/${name}.md`),
    scenario('pages with other packages'),
  ],
  [['docs/connect/outbox.md'], scenario('connect, outbox guide')],
  [['docs/connect/replica-table.md'], scenario('connect replica table')],
  [['docs/operations/security-tasks.md'], scenario('security tasks')],
  [['docs/operations/deploying-a-cluster.md'], ['test/integration/cli/three-hosts.test.js']],
];

const isBroken = (page: string): boolean => BROKEN_PAGES.some((broken) => broken.page === page);

function codeOf(root: string, page: string): string {
  const blocks = existsSync(join(root, page)) ? readBlocks(page, readManual(page, root)) : [];
  return JSON.stringify(blocks.map(({ language, text, directives }) => [language, text, directives]));
}

interface Release {
  readonly workspace: Workspace;
  readonly checkout: string;
  /** Whether today's page has other code. If not, the tests of today's manual run the same examples. */
  hasChanged(page: string): boolean;
}

async function withRelease(toolbox: Toolbox, use: (release: Release) => Promise<string>): Promise<string> {
  const changelog = readManual('CHANGELOG.md', toolbox.root);
  const unexplained = withoutUpgradeStep(BROKEN_PAGES, changelog, SOFTWARE_VERSION);
  assert.deepEqual(unexplained, [], 'the changelog lacks the upgrade steps of broken pages');
  const workspace = new Workspace('release');
  try {
    const checkout = workspace.dir('checkout');
    await extractRelease(toolbox, LAST_RELEASE, checkout);
    const hasChanged = (page: string): boolean => codeOf(checkout, page) !== codeOf(toolbox.root, page);
    return await use({ workspace, checkout, hasChanged });
  } finally {
    workspace.remove();
  }
}

async function failuresOf(workspace: Workspace, page: string, blocks: readonly Block[]): Promise<string[]> {
  try {
    await runPage(workspace, blocks, needsServers(page, blocks));
    return [];
  } catch (error) {
    if (error instanceof PageError) return [error.message];
    throw error;
  }
}

async function runPages({ workspace, checkout, hasChanged }: Release, isQuick: boolean): Promise<string> {
  // Stop scripts find all servers on a machine. Limiting them to one page's servers requires /proc.
  if (!existsSync('/proc/self/environ')) throw new Missing('/proc');
  const pages = [...readPages(checkout)].filter(
    ([page]) => !page.startsWith('docs/internals/') && !isBroken(page),
  );
  installPackage(workspace);
  const compileErrors = compileSnippets(
    workspace,
    pages.flatMap(([, blocks]) => blocks),
  );
  const chosen = pages.filter(([page]) => !compileErrors.has(page) && (!isQuick || hasChanged(page)));
  const runErrors = await mapConcurrently(chosen, PAGES_AT_A_TIME, (page) => failuresOf(workspace, ...page));
  const failures = [...compileErrors.values(), ...runErrors.flat()];
  if (failures.length > 0) throw new Error(failures.join('\n\n'));
  return `${pages.length} pages compile, ${chosen.length} ran, ${BROKEN_PAGES.length} need an upgrade step`;
}

async function runOtherPages({ checkout, hasChanged }: Release, toolbox: Toolbox): Promise<string> {
  // The other pages of a broken page's group still run.
  for (const { page } of BROKEN_PAGES) writeFileSync(join(checkout, page), readManual(page, toolbox.root));
  const chosen = OTHER_PAGES.filter(([pages]) => pages.some(hasChanged));
  for (const [, [program = '', ...args]] of chosen) {
    await run(process.execPath, [join(toolbox.root, 'dist', program), ...args], {
      env: { STREAMKEEPER_MANUAL: checkout },
      timeoutMs: PROGRAM_TIMEOUT_MS,
    });
  }
  return `${chosen.length} of ${OTHER_PAGES.length} groups of pages have changed, and ran`;
}

export const lastReleaseManualScenarios: readonly Scenario[] = [
  {
    name: 'manual of the last release',
    shows: `the examples of release ${LAST_RELEASE} work with today's package`,
    plan: { minutes: 5 },
    run: ({ toolbox, quick }) => withRelease(toolbox, (release) => runPages(release, quick)),
  },
  {
    name: 'manual of the last release, with other programs',
    shows: `so do its pages for Python, Java, test runners, frameworks, PostgreSQL and three hosts`,
    fullOnly: true,
    plan: { minutes: 5 },
    run: ({ toolbox }) => withRelease(toolbox, (release) => runOtherPages(release, toolbox)),
  },
];
