import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import type { Workspace } from '../../../tools/workspace.ts';
import { inClone, startsInClone } from './clone.ts';
import { MANUAL_ROOT, readManual } from './manual.ts';
import { type Block, isRun, readBlocks } from './page.ts';
import { Transcript } from './transcript.ts';

/**
 * The servers on the ports that pages use, without persistent data. They exit before optimizing compilation
 * would pay off.
 */
const SERVERS = 'node --no-opt "$(command -v streamkeeper)" start --memory --no-console --no-metrics\n';
const READY =
  'ZooKeeper  127.0.0.1:2181\nKafka      127.0.0.1:9092\nRegistry   http://127.0.0.1:8081\nData       in memory\nReady in ... s\n';

export function hasPrograms(blocks: readonly Block[]): boolean {
  return blocks.some(({ language }) => ['sh', 'ts', 'console'].includes(language));
}

/** The READMEs and every page below `docs`, relative to the repository. */
export function pagePaths(root: string = MANUAL_ROOT): string[] {
  const names = readdirSync(join(root, 'docs'), { recursive: true, encoding: 'utf8' });
  const docs = names
    .filter((name) => name.endsWith('.md'))
    .map((name) => `docs/${name.replaceAll('\\', '/')}`);
  const readmes = readdirSync(root).filter((name) => /^README.*\.md$/.test(name));
  return [...readmes.sort(), ...docs.sort()];
}

/** The README and the pages below `docs` that have runnable blocks, by name. */
export function readPages(root: string = MANUAL_ROOT): Map<string, Block[]> {
  const pages = pagePaths(root).map((path): [string, Block[]] => [
    path,
    readBlocks(path, readManual(path, root)),
  ]);
  return new Map(pages.filter(([, blocks]) => hasPrograms(blocks)));
}

/** Runs the blocks of a page. Provides running servers unless the page starts its own. */
export async function runPage(
  workspace: Workspace,
  blocks: readonly Block[],
  hasServers: boolean,
): Promise<void> {
  const [first] = blocks;
  if (first === undefined || !hasPrograms(blocks.filter(isRun))) return;
  const transcript = await Transcript.create(workspace, first.page);
  try {
    if (hasServers) {
      const directives = [{ kind: 'stays', name: 'servers' }] as const;
      const { page } = first;
      await transcript.run([
        { page, line: 0, language: 'sh', text: SERVERS, directives },
        { page, line: 0, language: 'text', text: READY, directives: [] },
      ]);
    }
    await transcript.run(startsInClone(blocks) ? inClone(workspace, first.page, blocks) : blocks);
  } finally {
    await transcript.close();
  }
}
