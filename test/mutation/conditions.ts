/** Finds the conditions of a source file, and the ways to change each. */
import { createHash } from 'node:crypto';
import { parseSync } from 'rolldown/utils';

interface SyntaxNode {
  readonly type: string;
  readonly start: number;
  readonly end: number;
  readonly operator?: string;
  readonly test?: SyntaxNode;
  readonly left?: SyntaxNode;
}

export interface Mutation {
  /** Stays the same while other lines of the file change. */
  readonly id: string;
  readonly file: string;
  readonly line: number;
  readonly description: string;
  readonly start: number;
  readonly end: number;
  /** A constant for the condition, or another comparison operator for the one at `at`. */
  readonly change: boolean | { readonly at: number; readonly from: string; readonly to: string };
}

const BOUNDARIES: Readonly<Record<string, string>> = { '<': '<=', '<=': '<', '>': '>=', '>=': '>' };
const COMPARISONS = ['===', '!==', ...Object.keys(BOUNDARIES)];

export function digest(text: string): string {
  return createHash('sha256').update(text).digest('hex').slice(0, 10);
}

const isLogical = (node: SyntaxNode): boolean => node.operator === '&&' || node.operator === '||';

/** The constants that remove a condition from its parent. Empty if the node is not a condition. */
function constantsFor(node: SyntaxNode, parent: SyntaxNode): boolean[] {
  if (isLogical(node)) return [];
  if (isLogical(parent)) return [parent.operator === '&&'];
  if (parent.test !== node) return COMPARISONS.includes(node.operator ?? '') ? [true, false] : [];
  return ['IfStatement', 'ConditionalExpression'].includes(parent.type) ? [true, false] : [];
}

function childrenOf(node: SyntaxNode): SyntaxNode[] {
  return Object.values(node)
    .flat()
    .filter((value: Partial<SyntaxNode> | null) => typeof value?.type === 'string');
}

/** An outer condition comes before the conditions inside it. */
export function findMutations(file: string, source: string): Mutation[] {
  const { program, errors } = parseSync(file, source);
  if (errors.length > 0) throw new SyntaxError(`${file}: ${errors[0]?.message}`);
  const mutations: Mutation[] = [];
  const add = ({ start, end }: SyntaxNode, change: Mutation['change']): void => {
    const text = source.slice(start, end).replace(/\s+/g, ' ');
    const description = `\`${text}\` ${typeof change === 'boolean' ? `is ${change}` : `uses ${change.to}`}`;
    const earlier = mutations.filter((other) => other.description === description).length;
    const line = source.slice(0, start).split('\n').length;
    mutations.push({
      id: digest(`${file} ${description} ${earlier}`),
      file,
      line,
      description,
      start,
      end,
      change,
    });
  };
  const visit = (node: SyntaxNode, parent: SyntaxNode): void => {
    for (const constant of constantsFor(node, parent)) add(node, constant);
    const { operator: from = '', left } = node;
    const to = BOUNDARIES[from];
    if (to !== undefined && left !== undefined) add(node, { at: source.indexOf(from, left.end), from, to });
    for (const child of childrenOf(node)) visit(child, node);
  };
  const root = program as SyntaxNode;
  for (const statement of childrenOf(root)) visit(statement, root);
  return mutations;
}

/** The condition is still evaluated, so that only its result changes. */
export function applyMutation(source: string, { start, end, change }: Mutation): string {
  if (typeof change === 'boolean')
    return `${source.slice(0, start)}(${source.slice(start, end)}, ${change})${source.slice(end)}`;
  return source.slice(0, change.at) + change.to + source.slice(change.at + change.from.length);
}

/** Adds calls of `probes.ts`, which record the mutations that would have changed a result. */
export function addProbes(source: string, mutations: readonly Mutation[], probesUrl: string): string {
  const characters = source.split('');
  for (const { id, start, end, change } of mutations.toReversed()) {
    const call =
      typeof change === 'boolean' ? `condition('${id}', ${change}` : `comparison('${id}', '${change.from}'`;
    if (typeof change !== 'boolean') {
      characters.fill('', change.at, change.at + change.from.length);
      characters[change.at] = ',';
    }
    characters[start] = `mutationProbes.${call}, ${characters[start]}`;
    characters[end - 1] += ')';
  }
  return `import * as mutationProbes from '${probesUrl}';${characters.join('')}`;
}
