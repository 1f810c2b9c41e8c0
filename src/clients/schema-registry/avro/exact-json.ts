import { parseJson } from '../../../base/json.ts';
import { isObject } from '../common/definitions.ts';

const MARK = '\0whole';
const STRING_OR_NUMBER = /"[^"\\]*(?:\\.[^"\\]*)*"|-?\d[\d.eE+-]*/g;

/**
 * Like `JSON.parse`, but returns a bigint for an integer beyond 2^53 of up to 19 digits, as Java writes
 * longs.
 */
export function parseExactly(text: string): unknown {
  const rounded: unknown = parseJson(text);
  if (!/\d{16}/.test(text)) return rounded;
  const marked = text.replace(STRING_OR_NUMBER, (token) =>
    /^-?\d{16,19}$/.test(token) && !Number.isSafeInteger(Number(token))
      ? JSON.stringify({ [MARK]: token })
      : token,
  );
  return JSON.parse(marked, (_, value) =>
    isObject(value) && MARK in value ? BigInt(String(value[MARK])) : value,
  );
}
