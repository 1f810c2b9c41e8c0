/**
 * Characters that are invisible or reorder text: control characters, bidirectional marks and zero-width
 * characters.
 */
const HIDDEN = /([^\P{Cc}\n\t]|[^\P{Cf}\u200d]|[\p{Zl}\p{Zp}\p{Cs}])/u;
const HIDDEN_IN_LINE = /([\p{Cc}\p{Zl}\p{Zp}\p{Cs}]|[^\P{Cf}\u200d])/u;
const CODE = /‹U\+((?:10|[1-9A-F])?[0-9A-F]{4})›/g;

/**
 * Splits text so that every second part is a hidden character. With `lines`, newlines and tabs are not
 * treated as hidden.
 */
export function splitAtHidden(text: string, lines: boolean): string[] {
  return text.split(lines ? HIDDEN : HIDDEN_IN_LINE);
}

export function codeOf(char: string): string {
  return `U+${(char.codePointAt(0) ?? 0).toString(16).toUpperCase().padStart(4, '0')}`;
}

/**
 * Escapes hidden characters as `‹U+202E›` for input fields, which cannot contain markup. Text that already
 * looks like this has its bracket escaped.
 */
export function withCodes(text: string, lines = false): string {
  const inBrackets = (char: string) => `‹${codeOf(char)}›`;
  const unmistakable = text.replace(CODE, (alike) => inBrackets('‹') + alike.slice(1));
  return splitAtHidden(unmistakable, lines)
    .map((part, at) => (at % 2 === 0 ? part : inBrackets(part)))
    .join('');
}

/** The inverse of {@link withCodes}. */
export function fromCodes(typed: string): string {
  return typed.replace(CODE, (_, digits: string) => String.fromCodePoint(Number.parseInt(digits, 16)));
}
