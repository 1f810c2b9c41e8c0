import { eastAsianWidth } from 'get-east-asian-width';

/** The columns that text takes in a monospaced font: two for a wide character, and one for any other. */
export function displayWidth(text: string): number {
  let width = 0;
  for (const character of text) width += eastAsianWidth(character.codePointAt(0) ?? 0);
  return width;
}
