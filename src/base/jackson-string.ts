// biome-ignore lint/suspicious/noControlCharactersInRegex: JSON escapes them
const NEEDS_ESCAPE = /["\\\0-\x1f\ud800-\udfff]/;
// biome-ignore lint/suspicious/noControlCharactersInRegex: JSON escapes them
const MAY_NEED_DIGITS = /[\0-\x1f\ud800-\udfff]/;

/** Each pattern also matches short escapes, so that the text after an escaped backslash is left alone. */
const UPPER_CASE = { none: /\\(?:u00..|.)/g, lone: /\\(?:u.{4}|.)/g, all: /\\(?:u.{4}|.)|[\ud800-\udfff]/g };

/**
 * Quotes as Jackson does: unlike `JSON.stringify`, it escapes control characters with upper-case digits. `surrogates`
 * selects the surrogates that are escaped likewise. Stored text depends on it, so a caller must keep its choice.
 */
export function jacksonString(text: string, surrogates: keyof typeof UPPER_CASE = 'none'): string {
  if (!NEEDS_ESCAPE.test(text)) return `"${text}"`;
  if (!MAY_NEED_DIGITS.test(text)) return JSON.stringify(text);
  return JSON.stringify(text).replace(UPPER_CASE[surrogates], (match) => {
    if (match.length === 2) return match;
    return `\\u${(match.length === 1 ? match.charCodeAt(0).toString(16) : match.slice(2)).toUpperCase()}`;
  });
}
