/** The JSON form of records' keys and values, and of znodes' data. */
import * as v from 'valibot';
import { parseWithBigints } from '../../base/json-integers.ts';
import { membersOf } from '../../base/json-members.ts';
import { minifiedJson } from '../../base/minified-json.ts';

export const content = v.pipe(
  v.unknown(),
  v.description('Text, null, bytes as {"$base64": "..."}, or any other value, which stands for its JSON'),
);

/** Such a number is parsed as infinity, which would match null. */
function refuseOverflow(_key: string, value: unknown): unknown {
  if (typeof value === 'bigint') return null;
  if (typeof value !== 'number' || Number.isFinite(value)) return value;
  throw new RangeError('a number exceeds the range of a double: expect the exact text instead');
}

const isBytes = (given: unknown): given is { $base64: unknown } =>
  typeof given === 'object' && given !== null && '$base64' in given;

export function decodeContent(given: unknown): unknown {
  if (!isBytes(given)) {
    JSON.stringify(given, refuseOverflow);
    return given;
  }
  const bytes = Buffer.from(String(given.$base64), 'base64');
  if (bytes.toString('base64') === given.$base64 && Object.keys(given).length === 1) return bytes;
  throw new TypeError('$base64 must be the only field, and hold standard base64 with padding');
}

/** The field `expected` of a validated body, with a bigint for each integer that a number would round. */
export function exactlyExpected<T>(bodyText: string): T {
  return (parseWithBigints(bodyText) as { expected: T }).expected;
}

/** The text of a member of a JSON object. Of repeated names the last counts, as in `JSON.parse`. */
export function memberText(json: string, wanted: string): string {
  return [...membersOf(json)].findLast(({ name }) => JSON.parse(name) === wanted)?.text ?? '';
}

/** Takes a JSON value from the text of its object, because parsing turns 1.0 into 1 and rounds 64-bit integers. */
export function asWritten(given: unknown, objectText: string, field: string): unknown {
  const isJson = given !== undefined && given !== null && typeof given !== 'string' && !isBytes(given);
  return isJson ? minifiedJson(memberText(objectText, field), false) : given;
}
