/**
 * Maximum size of a compiled pattern; a list of a thousand topics needs fewer. Each instruction can cost a
 * step per character of a name.
 */
const MAX_INSTRUCTIONS = 30_000;

/**
 * Unicode classes and ranges take milliseconds each to compile, and topic names cannot contain such
 * characters.
 */
const MAX_WIDE = 4;
const WIDE = /[^\0-\x7f]|\\[pP]|\\x\{/gu;

/** Matches a repetition count, an escape, a character class or any other character. */
const TOKEN = /\{(\d+)(?:,(\d*))?\}|\\Q.*?(?:\\E|$)|\\.|\[\^?\]?(?:\[:\w+:\]|\\.|[^\]\\])*\]?|./gs;

/** Estimates, without compiling, whether a pattern is too expensive. Returns the reason, or undefined. */
export function excessOf(pattern: string): string | undefined {
  if ((pattern.match(WIDE)?.length ?? 0) > MAX_WIDE)
    return 'it has too many characters that cannot occur in a topic name';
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
