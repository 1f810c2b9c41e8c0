/** What would be invisible, or turn the text around it: controls, marks of direction, characters without width. */
const HIDDEN = /([^\P{Cc}\n\t]|[^\P{Cf}\u200d]|[\p{Zl}\p{Zp}\p{Cs}])/u;
const HIDDEN_IN_LINE = /([\p{Cc}\p{Zl}\p{Zp}\p{Cs}]|[^\P{Cf}\u200d])/u;
const CODE = /‹U\+((?:10|[1-9A-F])?[0-9A-F]{4})›/g;

/** Every second part is a hidden character. With `lines`, line ends and tabs are none. */
export function splitAtHidden(text: string, lines: boolean): string[] {
  return text.split(lines ? HIDDEN : HIDDEN_IN_LINE);
}

export function codeOf(char: string): string {
  return `U+${(char.codePointAt(0) ?? 0).toString(16).toUpperCase().padStart(4, '0')}`;
}

/** For a field, which can hold no marks: hidden characters as `‹U+202E›`. So is the bracket of what only looks like that. */
export function withCodes(text: string, lines = false): string {
  const inBrackets = (char: string) => `‹${codeOf(char)}›`;
  const unmistakable = text.replace(CODE, (alike) => inBrackets('‹') + alike.slice(1));
  return splitAtHidden(unmistakable, lines)
    .map((part, at) => (at % 2 === 0 ? part : inBrackets(part)))
    .join('');
}

/** What a field stands for: the reverse of {@link withCodes}. */
export function fromCodes(typed: string): string {
  return typed.replace(CODE, (_, digits: string) => String.fromCodePoint(Number.parseInt(digits, 16)));
}
