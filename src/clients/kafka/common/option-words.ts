import { warnOnce } from '../../../base/unknown-options.ts';
import type { Log } from '../../../env/log.ts';

/** An option that takes words. One that it does not know is warned of, not refused: programs without types run with such. */
interface WordOption<T extends string> {
  readonly name: string;
  /** The first is the default. */
  readonly words: readonly [T, ...T[]];
  /** What any other word stands for, if not for the default. */
  readonly otherwise?: T;
  /** Not to be guessed at: it counts only as it is spelled here. */
  readonly exact?: T;
}

export const ISOLATION_LEVEL: WordOption<'read_uncommitted' | 'read_committed'> = {
  name: 'isolationLevel',
  words: ['read_uncommitted', 'read_committed'],
};

/** The word that is meant, whatever its case, dashes and underscores. */
export function wordOf<const T extends string>(
  log: Pick<Log, 'warn'>,
  { name, words, otherwise = words[0], exact }: WordOption<T>,
  given: T | undefined,
): T {
  const chosen = given ?? words[0];
  if (words.includes(chosen)) return chosen;
  const meant =
    words.find((word) => word !== exact && lettersOf(word) === lettersOf(String(chosen))) ?? otherwise;
  warnOnce(log, `${name} is ${String(chosen)}, which is taken as ${meant}: give ${words.join(' or ')}`);
  return meant;
}

function lettersOf(word: string): string {
  return word.toLowerCase().replace(/[^a-z]/g, '');
}
