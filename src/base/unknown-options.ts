import type { Log } from '../env/log.ts';

/** The names of all options of a type: one that is missing, or too much, does not compile. */
export type OptionNames<T> = Readonly<Record<keyof Required<T>, true>>;

/** So many of the words of two names are to be alike for one to be meant by the other. */
const MIN_SIMILARITY = 0.6;
/** `topic` and `topics`, `create` and `creation` are alike. */
const STEM_LENGTH = 4;

/** What was told to each log: a call is made again and again. */
const warned = new WeakMap<object, Set<string>>();

/** Tells once of each option that `who` does not have: it would be ignored without a word. */
export function warnOfUnknown(
  log: Pick<Log, 'warn'>,
  who: string,
  options: object,
  known: Readonly<Record<string, true>>,
): void {
  for (const [name, value] of Object.entries(options)) {
    if (value === undefined || Object.hasOwn(known, name)) continue;
    if (!isFirstWarning(log, `${who} ${name}`)) continue;
    const meant = closest(name, Object.keys(known));
    const hint = meant === undefined ? '' : `: did you mean ${meant}?`;
    log.warn(`${who} has no option ${name}, which is ignored${hint}`);
  }
}

export function warnOnce(log: Pick<Log, 'warn'>, text: string): void {
  if (isFirstWarning(log, text)) log.warn(text);
}

function isFirstWarning(log: object, what: string): boolean {
  const before = warned.get(log) ?? new Set();
  if (before.has(what)) return false;
  warned.set(log, before.add(what));
  return true;
}

function closest(name: string, candidates: readonly string[]): string | undefined {
  const words = wordsOf(name);
  let best: { name: string; share: number } | undefined;
  for (const candidate of candidates) {
    const others = wordsOf(candidate);
    const alike = words.filter((word) => others.includes(word)).length;
    const share = (2 * alike) / (words.length + others.length);
    if (share >= MIN_SIMILARITY && share > (best?.share ?? 0)) best = { name: candidate, share };
  }
  return best?.name;
}

/** `groupID`, `group.id` and `group_id` are the same. */
function wordsOf(name: string): string[] {
  const words = name.replace(/([a-z0-9])([A-Z])/g, '$1 $2').split(/[^A-Za-z0-9]+/);
  return words.map((word) => word.toLowerCase().slice(0, STEM_LENGTH));
}
