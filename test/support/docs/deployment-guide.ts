import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { repositoryPath } from '../paths.ts';
import { readBlocks } from './page.ts';

const PAGE = 'docs/operations/deploying-a-cluster.md';
const blocks = readBlocks(PAGE, readFileSync(repositoryPath(PAGE), 'utf8'));

/** The first block of the deployment guide that contains the text. */
export function documented(text: string): string {
  const found = blocks.find((block) => block.text.includes(text));
  assert(found !== undefined, `${PAGE} has no block with ${text}`);
  return found.text;
}
