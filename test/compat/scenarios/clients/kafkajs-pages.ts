import assert from 'node:assert/strict';
import { join } from 'node:path';
import { run } from '../../../../tools/peers/process.ts';
import { Workspace } from '../../../../tools/workspace.ts';
import { readManual } from '../../../support/docs/manual.ts';
import { readBlocks, withoutNeeds } from '../../../support/docs/page.ts';
import { linkPackages, PACKAGES_OF_PAGES, projectSetup } from '../../../support/docs/project.ts';
import { runPage } from '../../../support/docs/run-page.ts';
import { compileSnippets, installPackage } from '../../../support/docs/snippets.ts';
import type { Context, Scenario } from '../../scenario.ts';

const SWITCH = 'docs/clients/migrating-from-kafkajs.md';
const ADDONS = 'docs/operations/native-addons.md';
const BUNS = ['1.3.5', '1.5.0'];

interface Project {
  /** What the pages get for `node`. */
  readonly runtime: string;
  /** Directories with a `node_modules`. Without any, the blocks that need packages are left out. */
  readonly installed: readonly string[];
}

/** Runs pages in a project that has this package and those others. */
async function runPages(
  { toolbox }: Context,
  pages: readonly string[],
  { runtime, installed }: Project,
): Promise<void> {
  const workspace = new Workspace('kafkajs-pages');
  try {
    installPackage(workspace);
    if (installed.length > 0) linkPackages(workspace, [...installed, toolbox.root]);
    for (const page of pages) {
      const shown = readBlocks(page, readManual(page));
      assert.deepEqual([...compileSnippets(workspace, shown)], []);
      const setup = projectSetup(workspace, page, runtime);
      await runPage(workspace, [setup, ...(installed.length > 0 ? shown.map(withoutNeeds) : shown)], true);
    }
  } finally {
    workspace.remove();
  }
}

/** Bun does not load what gives a page its ports, so the program is told where the broker is. */
async function runWithBun({ shared }: Context, bun: string): Promise<void> {
  const [program, shown] = readBlocks(ADDONS, readManual(ADDONS)).slice(-2);
  const address = '127.0.0.1:9092';
  assert(program?.text.includes(address) === true, `a program for ${address}`);
  const workspace = new Workspace('bun');
  try {
    installPackage(workspace);
    const file = workspace.file('probe.ts', program.text.replaceAll(address, (await shared()).bootstrap));
    const { stdout } = await run(bun, ['--no-install', file], {
      cwd: workspace.path,
      env: { DO_NOT_TRACK: '1' },
    });
    assert.equal(stdout, shown?.text);
  } finally {
    workspace.remove();
  }
}

/** What `npm test` cannot run of the pages about kafkajs. */
export const kafkajsPageScenarios: readonly Scenario[] = [
  {
    name: 'streamkeeper/kafkajs: pages with other packages',
    shows: 'the switch with tsc, esbuild, Vitest and Jest; NestJS; Express; a bundled client',
    fullOnly: true,
    async run(context) {
      const { dir, node } = await context.toolbox.node();
      const tools = await context.toolbox.packages(PACKAGES_OF_PAGES);
      const pages = [SWITCH, 'docs/clients/nestjs.md', 'docs/clients/express.md', 'docs/clients/bundling.md'];
      await runPages(context, pages, { runtime: node, installed: [tools, dir] });
      return `${pages.length} pages`;
    },
  },
  {
    name: 'streamkeeper/kafkajs: versions of Node',
    shows: 'the switch and all codecs on Node 20.19, 22 and 24',
    fullOnly: true,
    async run(context) {
      const runtimes = await context.toolbox.supportedNodes();
      for (const runtime of runtimes) await runPages(context, [SWITCH, ADDONS], { runtime, installed: [] });
      return `${runtimes.length} versions of Node`;
    },
  },
  {
    name: 'streamkeeper/kafkajs: Bun',
    shows: `a producer with all codecs on Bun ${BUNS.join(' and ')}`,
    fullOnly: true,
    async run(context) {
      for (const version of BUNS) {
        const dir = await context.toolbox.packages({ '@oven/bun-linux-x64': version });
        await runWithBun(context, join(dir, 'node_modules/@oven/bun-linux-x64/bin/bun'));
      }
      return 'all codecs written';
    },
  },
];
