import { inspect } from 'node:util';
import { closestWord } from '../../base/closest-word.ts';

/** A text as it is, a pattern, or any of several. */
export type TextFilter = string | RegExp | readonly (string | RegExp)[];

/** So many choices are listed where none is near. */
const MAX_LISTED = 30;

export function listOf<T>(given: T | readonly T[] | undefined, what: string): readonly T[] {
  if (given === undefined) return [];
  if (!Array.isArray(given)) return [given as T];
  if (given.length === 0) throw new TypeError(`${what} is an empty list, which nothing fits`);
  return given;
}

export function fitsText(filter: TextFilter | undefined, text: string): boolean {
  if (filter === undefined) return true;
  // `search` begins at the start, whatever the flags of a pattern and its last use.
  if (filter instanceof RegExp) return text.search(filter) >= 0;
  return typeof filter === 'string' ? filter === text : filter.some((each) => fitsText(each, text));
}

/** Asks a user's `where`. A promise is truthy, and would choose everything. */
export function fitsWhere<Seen>(where: ((seen: Seen) => boolean) | undefined, seen: Seen): boolean {
  const verdict: unknown = where === undefined || where(seen);
  if (!(verdict instanceof Promise)) return Boolean(verdict);
  // The mistake is told below; how the promise ends is of no account.
  verdict.catch(() => undefined);
  throw new TypeError('where gave a promise: give true or false, and do not wait');
}

export function checkTexts(filter: TextFilter | undefined, what: string): void {
  for (const each of listOf(filter, what)) {
    if (typeof each === 'string' || each instanceof RegExp) continue;
    throw new TypeError(`${what} is a text or a regular expression, not ${inspect(each)}`);
  }
}

export function checkChoice<T extends string | number>(what: string, given: T, choices: readonly T[]): void {
  if (choices.includes(given)) return;
  const near = typeof given === 'string' ? nearest(given, choices.map(String)) : undefined;
  const listed = choices.length <= MAX_LISTED ? `: there are ${choices.join(', ')}` : '';
  throw new TypeError(
    `there is no ${what} ${inspect(given)}${near === undefined ? listed : `: did you mean ${near}?`}`,
  );
}

/** Names go by other spellings elsewhere (`END_TXN`, `ProduceRequest`), and some have changed (`NOT_LEADER_FOR_PARTITION`). */
function nearest(given: string, names: readonly string[]): string | undefined {
  const bare = (name: string) =>
    name.toLowerCase().replace(/[^a-z0-9]|(?<=.)(request|exception|error)$/g, '');
  const typed = bare(given.slice(0, 100));
  const close = closestWord(typed, names.map(bare));
  if (close !== undefined) return names.find((name) => bare(name) === close);
  for (let length = typed.length; length >= Math.max(4, typed.length * 0.4); length--) {
    const begun = names.find((name) => bare(name).startsWith(typed.slice(0, length)));
    if (begun !== undefined) return begun;
  }
  return undefined;
}
