/**
 * Whether a value is wrapped in shell-style quotes. In a properties file, the quotes become part of the
 * value.
 */
export function isQuoted(value: string): boolean {
  return /^\s*(["']).*\1\s*$/s.test(value) && value.trim().length > 1;
}
