import { RE2JS, RE2JSException } from 're2js';

/**
 * Maximum size of a compiled pattern; a list of a thousand topics needs fewer. Each instruction can cost a
 * step per character of a name.
 */
const MAX_INSTRUCTIONS = 30_000;

/**
 * Unicode classes and ranges take milliseconds each to compile. Topic names cannot contain such characters, but
 * transactional ids can, so single characters do not count for them.
 */
const MAX_WIDE = 4;
const WIDE = {
  'topic name': [/[^\0-\x7f]|\\[pP]|\\x\{/gu, 'characters that cannot occur in a topic name'],
  'transactional id': [/-[^\0-\x7f]|\\[pP]|\\x\{/gu, 'Unicode classes and ranges'],
} as const;

/** Worst-case microseconds of a match, and of each character and instruction in it. */
const TRY_US = 5;
const STEP_US = 0.02;

/** Matches a repetition count, an escape, a character class or any other character. */
const TOKEN = /\{(\d+)(?:,(\d*))?\}|\\Q.*?(?:\\E|$)|\\.|\[\^?\]?(?:\[:\w+:\]|\\.|[^\]\\])*\]?|./gs;

/** Estimates, without compiling, whether a pattern is too expensive. Returns the reason, or undefined. */
function excessOf(pattern: string, subject: keyof typeof WIDE): string | undefined {
  const [wide, what] = WIDE[subject];
  if ((pattern.match(wide)?.length ?? 0) > MAX_WIDE) return `it has too many ${what}`;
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

/** Compiles a client's RE2 pattern. Returns the reason if it is invalid or too expensive. */
export function compilePattern(pattern: string, subject: keyof typeof WIDE): RE2JS | string {
  try {
    return excessOf(pattern, subject) ?? RE2JS.compile(pattern);
  } catch (error) {
    if (error instanceof RE2JSException) return error.message;
    throw error;
  }
}

/** The longest time that matching a text can take. */
export function matchCostUs(compiled: RE2JS, text: string): number {
  return TRY_US + text.length * compiled.programSize() * STEP_US;
}
