/** Renames topics by regular expression. RE2 runs in linear time, so that no pattern can stall the worker. */
import { RE2JS } from 're2js';
import { getOrPut } from '../../base/collections.ts';
import { errorMessage } from '../../base/error-message.ts';
import type { ConfigProblem } from '../core/config.ts';

const MAX_CACHED_TOPICS = 10_000;
/** In a replacement: an escaped character, a numbered group or a named group. */
const REFERENCE = /\\(.)|\$(\d)|\$\{(\w+)\}/g;

export function regexProblems(key: string, regex: string): ConfigProblem[] {
  try {
    RE2JS.compile(regex);
    return [];
  } catch (error) {
    return [
      { key, message: `${errorMessage(error)}. Use RE2 syntax, which has no lookaround or backreferences.` },
    ];
  }
}

export function perTopic<T>(derive: (topic: string) => T): (topic: string) => T {
  const cache = new Map<string, T>();
  return (topic) => {
    if (cache.size > MAX_CACHED_TOPICS) cache.clear();
    return getOrPut(cache, topic, () => derive(topic));
  };
}

/** Each argument is a key and its value. */
export function renamingProblems(
  [regexKey, regex]: readonly [string, string],
  [key, replacement]: readonly [string, string],
): ConfigProblem[] {
  const problems = regexProblems(regexKey, regex);
  if (problems.length > 0) return problems;
  const pattern = RE2JS.compile(regex);
  return [...replacement.matchAll(REFERENCE)]
    .filter(
      ([, , number, name]) =>
        Number(number) > pattern.groupCount() || (name && !(name in pattern.namedGroups())),
    )
    .map(([text]) => ({ key, message: `The regex has no group ${text}: add it in parentheses.` }));
}

/** The function returns null unless the whole name matches. */
export function renaming(regex: string, replacement: string): (topic: string) => string | null {
  const pattern = RE2JS.compile(regex);
  return perTopic((topic) => {
    const matcher = pattern.matcher(topic);
    if (!matcher.matches()) return null;
    return replacement.replace(
      REFERENCE,
      (_, escaped, number, name) => escaped ?? matcher.group(name ?? Number(number)) ?? '',
    );
  });
}
