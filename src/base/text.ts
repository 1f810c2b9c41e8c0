/**
 * Whether a value is wrapped in shell-style quotes. In a properties file, the quotes become part of the
 * value.
 */
export function isQuoted(value: string): boolean {
  return /^\s*(["']).*\1\s*$/s.test(value) && value.trim().length > 1;
}

const MAX_CHARACTERS = 200;

/** Truncates user input for use in a message, because it can be of any size. */
export function shortened(text: string, max = MAX_CHARACTERS): string {
  return text.length <= max ? text : `${text.slice(0, max)}... (${text.length} characters)`;
}

/** Orders by UTF-16 code units, whatever the locale. */
export function byText(a: string, b: string): number {
  return a < b ? -1 : Number(a > b);
}
