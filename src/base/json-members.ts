import { BACKSLASH, CLOSE_ARRAY, CLOSE_OBJECT, OPEN_ARRAY, OPEN_OBJECT, QUOTE } from './json.ts';

/** A member of an object or an element of an array, as text. */
export interface JsonMember {
  /** The name as written, with its quotes. Empty in an array. */
  readonly name: string;
  readonly text: string;
}

/** Returns the index of the quote that closes the string at `start`, or -1. */
function closingQuote(text: string, start: number): number {
  for (let at = text.indexOf('"', start + 1); at >= 0; at = text.indexOf('"', at + 1)) {
    let backslashes = 0;
    while (text.charCodeAt(at - backslashes - 1) === BACKSLASH) backslashes++;
    if (backslashes % 2 === 0) return at;
  }
  return -1;
}

/** Returns the index after the string, array or object that starts at `start`, or -1 if it is not closed. */
export function endOfJson(text: string, start: number): number {
  let depth = 0;
  for (let at = start; at < text.length; at++) {
    const code = text.charCodeAt(at);
    if (code === QUOTE) at = closingQuote(text, at);
    else if (code === OPEN_OBJECT || code === OPEN_ARRAY) depth++;
    else if (code === CLOSE_OBJECT || code === CLOSE_ARRAY) depth--;
    if (at < 0) return -1;
    if (depth === 0) return at + 1;
  }
  return -1;
}

/**
 * Splits a valid JSON object or array without surrounding whitespace. Unlike parsing, this keeps every digit
 * of a number, repeated names and their order.
 */
export function* membersOf(json: string): Generator<JsonMember> {
  const token = /["[{]|[^\s,:\]}]+/g;
  token.lastIndex = 1;
  let name = '';
  for (let found = token.exec(json); found !== null; found = token.exec(json)) {
    if ('"[{'.includes(found[0])) token.lastIndex = endOfJson(json, found.index);
    const text = json.slice(found.index, token.lastIndex);
    if (json[0] === '{' && name === '') name = text;
    else {
      yield { name, text };
      name = '';
    }
  }
}
