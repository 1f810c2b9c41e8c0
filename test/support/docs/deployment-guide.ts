import assert from 'node:assert/strict';
import { readManual } from './manual.ts';
import { type Block, readBlocks } from './page.ts';

/** The code blocks of a page whose test selects and runs them itself. */
export class Guide {
  /** The blocks that {@link block} has not returned yet. */
  readonly unused: Set<Block>;
  private readonly page: string;
  private readonly blocks: readonly Block[];

  constructor(page: string) {
    this.page = page;
    this.blocks = readBlocks(page, readManual(page));
    this.unused = new Set(this.blocks);
  }

  /** The first block that contains the text. */
  block(text: string): string {
    const found = this.blocks.find((block) => block.text.includes(text));
    assert(found !== undefined, `${this.page} has no block with ${text}`);
    this.unused.delete(found);
    return found.text;
  }
}

const deploymentGuide = new Guide('docs/operations/deploying-a-cluster.md');

/** The first block of the deployment guide that contains the text. */
export function documented(text: string): string {
  return deploymentGuide.block(text);
}
