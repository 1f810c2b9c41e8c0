/** The fenced blocks of a documentation page, with the test directives from the comments before them. */

/** The directives allowed in `<!-- ... -->` before a block. docs/internals/contributing.md explains each. */
export type Directive =
  /** The block is shown and not run. */
  | { readonly kind: 'not run'; readonly reason: string }
  /** The program keeps running while other blocks run. `console` blocks type into it. */
  | { readonly kind: 'stays'; readonly name: string }
  /** The `console` block belongs to this program instead of the most recently started one. */
  | { readonly kind: 'in'; readonly name: string }
  /** The commands exit with this code instead of 0. */
  | { readonly kind: 'exits'; readonly code: number }
  /** Before the commands, the reader kills this broker on the lab's page, and skips its session timeout. */
  | { readonly kind: 'kills'; readonly broker: number }
  /** The commands are retried until their output matches. */
  | { readonly kind: 'eventually' }
  /** The program continues the previous `ts` block. */
  | { readonly kind: 'continues' }
  /** Hidden setup code that runs before the block. */
  | { readonly kind: 'before'; readonly code: string; readonly line: number }
  /** Runs only in `npm run compat`, against this server or with this package (`npm PACKAGE`). */
  | { readonly kind: 'needs'; readonly server: string };

export interface Block {
  readonly page: string;
  /** The language after the fence: `sh`, `ts`, `text`, ... */
  readonly language: string;
  readonly text: string;
  /** The number of its first line in the page, from 1. */
  readonly line: number;
  readonly directives: readonly Directive[];
}

/** A malformed page, or a block that did not behave as documented. */
export class PageError extends Error {
  override name = 'PageError';

  constructor({ page, line }: { page: string; line: number }, text: string) {
    super(`${page}:${line}: ${text}`);
  }
}

export function find<K extends Directive['kind']>(
  { directives }: Block,
  kind: K,
): Extract<Directive, { kind: K }> | undefined {
  return directives.find((each): each is Extract<Directive, { kind: K }> => each.kind === kind);
}

/** The block, to be run where what it needs is available. */
export function withoutNeeds(block: Block): Block {
  return { ...block, directives: block.directives.filter(({ kind }) => kind !== 'needs') };
}

const FENCE = /^(\s*)```(\S*)\s*$/;

/**
 * The blocks of a page, in order. Comments between paragraphs are ignored; all comments before a block apply
 * to it.
 */
export function readBlocks(page: string, markdown: string): Block[] {
  const blocks: Block[] = [];
  const lines = markdown.split('\n');
  let comments: { text: string; line: number }[] = [];
  for (let index = 0; index < lines.length; index++) {
    const line = lines[index] ?? '';
    if (line.trim() === '') continue;
    if (line.startsWith('<!--')) {
      const end = lines.findIndex((each, at) => at >= index && each.includes('-->'));
      if (end < 0) throw new PageError({ page, line: index + 1 }, 'unterminated comment');
      comments.push({ text: lines.slice(index, end + 1).join('\n'), line: index + 1 });
      index = end;
      continue;
    }
    const [, indent = '', language = ''] = FENCE.exec(line) ?? [];
    if (!FENCE.test(line)) {
      comments = [];
      continue;
    }
    const end = lines.indexOf(`${indent}\`\`\``, index + 1);
    if (end < 0) throw new PageError({ page, line: index + 1 }, 'unterminated block');
    const text = lines.slice(index + 1, end).map((each) => each.slice(indent.length));
    const directives = comments.map((comment) => readDirective(page, comment));
    blocks.push({ page, language, text: `${text.join('\n')}\n`, line: index + 2, directives });
    comments = [];
    index = end;
  }
  return blocks;
}

function readDirective(page: string, comment: { text: string; line: number }): Directive {
  const where = { page, line: comment.line };
  const text = comment.text.replace(/^<!--\s*/, '').replace(/\s*-->\s*$/, '');
  const before = /^before:\n(.*)$/s.exec(text);
  if (before !== null) return { kind: 'before', code: before[1] ?? '', line: where.line + 1 };
  const [, word = '', value = ''] = /^(not run|stays|in|exits|kills|needs):\s*(.*)$/s.exec(text) ?? [];
  if (word !== '' && value === '') throw new PageError(where, `"${word}:" needs a value`);
  switch (word) {
    case 'not run':
      return { kind: 'not run', reason: value };
    case 'stays':
      return { kind: 'stays', name: value };
    case 'in':
      return { kind: 'in', name: value };
    case 'exits':
      return { kind: 'exits', code: Number(value) };
    case 'kills':
      return { kind: 'kills', broker: Number(value) };
    case 'needs':
      return { kind: 'needs', server: value };
  }
  if (text === 'eventually' || text === 'continues') return { kind: text };
  throw new PageError(where, `the comment "${text}" is not a known test directive`);
}

/** False for a block that is only shown, or that needs something that the test lacks. */
export function isRun(block: Block): boolean {
  return find(block, 'not run') === undefined && find(block, 'needs') === undefined;
}
