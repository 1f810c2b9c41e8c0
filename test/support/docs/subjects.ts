/** The examples that the page of subjects links. */
import { readFileSync } from 'node:fs';
import { join, posix } from 'node:path';
import { ROOT } from '../paths.ts';
import { anchors, relativeLinks } from './links.ts';
import { type Block, PageError, readBlocks } from './page.ts';

const FOLDER = 'docs/getting-started';

/** The link targets of the tables, in order and without repeats. */
export function subjectLinks(): string[] {
  const rows = readFileSync(join(ROOT, FOLDER, 'subjects.md'), 'utf8').match(/^\| (?!Subject \|).*/gm) ?? [];
  const links = rows.flatMap((row) => {
    const targets = relativeLinks(row);
    if (targets.length === 0) throw new Error(`a subject has no link: ${row}`);
    return targets.map(({ file, anchor }) => (anchor === undefined ? file : `${file}#${anchor}`));
  });
  return [...new Set(links)];
}

/** The blocks of a linked section. A link without an anchor means the page's introduction. */
export function sectionOf(link: string): Block[] {
  const [file = '', anchor] = link.split('#');
  const page = posix.join(FOLDER, file);
  const markdown = readFileSync(join(ROOT, page), 'utf8');
  const lines = markdown.split('\n');
  const start = anchor === undefined ? 0 : lines.findIndex((line) => anchors(line)[0] === anchor);
  if (start < 0) throw new Error(`${link}: no such section`);
  const end = lines.findIndex((line, index) => index > start && line.startsWith('## '));
  return readBlocks(page, markdown).filter(({ line }) => line > start && (end < 0 || line <= end));
}

/** The blocks of a subject. Throws if it has nothing to run, or if tests would run more or less than readers. */
export function exampleOf(link: string): Block[] {
  const blocks = sectionOf(link);
  for (const block of blocks) {
    const hidden = block.directives.find(({ kind }) => kind !== 'eventually');
    if (hidden !== undefined) throw new PageError(block, `a subject's example cannot use "${hidden.kind}"`);
  }
  const hasOutput = blocks.some(
    ({ language }, index) => ['sh', 'ts'].includes(language) && blocks[index + 1]?.language === 'text',
  );
  if (!hasOutput) throw new Error(`${link}: no command or program with its output`);
  return blocks;
}
