import { parseJson } from '../../../base/json.ts';

const BYTES_IN_LINE = 16;
/** Indentation is capped, because the whitespace would grow quadratically with the input. */
const MAX_INDENTS = 40;

export function fromBase64(base64: string): Uint8Array {
  const binary = atob(base64);
  const data = new Uint8Array(binary.length);
  for (let at = 0; at < data.length; at++) data[at] = binary.charCodeAt(at);
  return data;
}

/** Returns undefined for invalid UTF-8. With `isCut`, the data may end in the middle of a character. */
export function utf8Of(data: Uint8Array, isCut = false): string | undefined {
  try {
    return new TextDecoder('utf-8', { fatal: true, ignoreBOM: true }).decode(data, { stream: isCut });
  } catch {
    return undefined;
  }
}

export function hexOf(data: Uint8Array): string {
  return Array.from(data, (byte) => byte.toString(16).padStart(2, '0')).join(' ');
}

/** Formats offsets, bytes and characters like `hexdump -C`. */
export function hexDump(data: Uint8Array): string {
  const lines: string[] = [];
  for (let at = 0; at < data.length; at += BYTES_IN_LINE) {
    const line = data.subarray(at, at + BYTES_IN_LINE);
    const chars = String.fromCharCode(...line).replace(/[^ -~]/g, '.');
    lines.push(`${at.toString(16).padStart(8, '0')}  ${hexOf(line).padEnd(3 * BYTES_IN_LINE)} ${chars}`);
  }
  return lines.join('\n');
}

/** Whether the text is a JSON object or array. */
export function isJson(text: string): boolean {
  if (!/^\s*[[{]/.test(text)) return false;
  try {
    parseJson(text);
    return true;
  } catch {
    return false;
  }
}

/**
 * Indents valid JSON by changing only whitespace. Parsing it would round large numbers and drop repeated
 * keys.
 */
export function indentedJson(json: string): string {
  let depth = 0;
  const newLine = () => `\n${'  '.repeat(Math.min(depth, MAX_INDENTS))}`;
  return json.replace(/"[^"\\]*(?:\\.[^"\\]*)*"|\{\s*\}|\[\s*\]|[{}[\],:]|\s+/g, (token) => {
    if (token.startsWith('"')) return token;
    if (token === '{' || token === '[') depth++;
    else if (token === '}' || token === ']') {
      depth--;
      return newLine() + token;
    } else if (token !== ',') return token === ':' ? ': ' : token.replace(/\s/g, '');
    return token + newLine();
  });
}
