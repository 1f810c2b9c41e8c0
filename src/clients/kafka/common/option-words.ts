import { closestWord } from '../../../base/closest-word.ts';
import { warnOnce } from '../../../base/unknown-options.ts';
import type { Log } from '../../../env/log.ts';

/**
 * An option with a fixed set of string values. An unknown value only causes a warning, because existing
 * JavaScript programs pass such values.
 */
interface WordOption<T extends string> {
  readonly name: string;
  /** The allowed values. The first is the default. */
  readonly words: readonly [T, ...T[]];
  /** The value used for an unknown string, if not the default. */
  readonly otherwise?: T;
  /** Returns the value that a misspelled string stands for, given its letters in lower case. */
  readonly correct?: (letters: string) => T | undefined;
  /** A value that is accepted only with exactly this spelling. */
  readonly exact?: T;
}

export const ISOLATION_LEVEL: WordOption<'read_uncommitted' | 'read_committed'> = {
  name: 'isolationLevel',
  words: ['read_uncommitted', 'read_committed'],
  correct: (letters) =>
    /^(?:read)?com/.test(letters) ||
    closestWord(letters, ['readuncommitted', 'readcommitted']) === 'readcommitted'
      ? 'read_committed'
      : undefined,
};

/** Returns the matching value, ignoring case, dashes and underscores. */
export function wordOf<const T extends string>(
  log: Pick<Log, 'warn'>,
  { name, words, otherwise = words[0], correct, exact }: WordOption<T>,
  given: T | undefined,
): T {
  const chosen = given ?? words[0];
  if (words.includes(chosen)) return chosen;
  const letters = lettersOf(String(chosen));
  const meant =
    words.find((word) => word !== exact && lettersOf(word) === letters) ?? correct?.(letters) ?? otherwise;
  warnOnce(log, `${name} is ${String(chosen)}, which is taken as ${meant}: specify ${words.join(' or ')}`);
  return meant;
}

function lettersOf(word: string): string {
  return word.toLowerCase().replace(/[^a-z]/g, '');
}
