/**
 * Instructions of a compiled pattern: a list of a thousand topics has fewer. Each may cost a step for each letter of a name.
 */
const MAX_INSTRUCTIONS = 30_000;

/** Classes and ranges of Unicode take milliseconds each to compile, and no topic has such letters. */
const MAX_WIDE = 4;
const WIDE = /[^\0-\x7f]|\\[pP]|\\x\{/gu;

/** A count of repetitions, an escape, a class, or any other letter. */
const TOKEN = /\{(\d+)(?:,(\d*))?\}|\\Q.*?(?:\\E|$)|\\.|\[\^?\]?(?:\[:\w+:\]|\\.|[^\]\\])*\]?|./gs;

/** Why the pattern would take too long to compile, found without compiling it; undefined when it would not. */
export function excessOf(pattern: string): string | undefined {
  if ((pattern.match(WIDE)?.length ?? 0) > MAX_WIDE) return 'it has many letters that no name of a topic has';
  const outer: number[] = [];
  let size = 0;
  let last = 0;
  for (const [token, least, most] of pattern.matchAll(TOKEN)) {
    if (least !== undefined) {
      const times = Math.max(1, Number(least), Number(most ?? 0));
      size += last * (times - 1);
      last *= times;
    } else if (token === '(') {
      outer.push(size);
    } else if (token === ')') {
      last = size - (outer.pop() ?? 0);
    } else {
      last = token.startsWith('\\Q') ? token.length : 1;
      size += last;
    }
    if (size > MAX_INSTRUCTIONS) return 'it is too large';
  }
  return undefined;
}
