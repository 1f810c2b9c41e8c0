import { isDeepStrictEqual, types } from 'node:util';
import { parseJson } from '../../base/json.ts';
import { parseWithBigints } from '../../base/json-integers.ts';
import { isErrorOf } from '../../base/realm.ts';

/** An asymmetric matcher of Jest or Vitest, such as `expect.any(Number)`. */
interface Matcher {
  asymmetricMatch(actual: unknown): boolean;
  /** Set by `expect.not`. */
  readonly inverse?: boolean;
  /** The matcher's argument. */
  readonly sample?: unknown;
}

export const isMatcher = (value: unknown): value is Matcher =>
  typeof (value as Partial<Matcher> | null | undefined)?.asymmetricMatch === 'function';

const isObject = (value: unknown): value is Record<string, unknown> =>
  typeof value === 'object' && value !== null;

const isBinary = (value: unknown): value is ArrayBufferView | ArrayBufferLike =>
  ArrayBuffer.isView(value) || types.isAnyArrayBuffer(value);

const viewOf = (bytes: ArrayBufferView | ArrayBufferLike): Buffer =>
  ArrayBuffer.isView(bytes)
    ? Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength)
    : Buffer.from(bytes);

/** Also true for the plain objects of another realm. */
const isLiteral = (value: object): boolean =>
  Object.getPrototypeOf(Object.getPrototypeOf(value) ?? Object.prototype) === null;

/** Compares decoded values. With `isPartial`, objects at any depth may have additional properties. */
export function matches(actual: unknown, expected: unknown, isPartial: boolean): boolean {
  if (isMatcher(expected)) return Boolean(expected.asymmetricMatch(actual));
  if (types.isRegExp(expected)) return typeof actual === 'string' && actual.search(expected) >= 0;
  // A 64-bit integer is decoded as a number or a bigint, depending on its size and the deserializer.
  if (typeof actual === 'bigint' && Number.isInteger(expected)) return actual === BigInt(Number(expected));
  if (typeof expected === 'bigint' && Number.isInteger(actual)) return expected === BigInt(Number(actual));
  if (!isObject(expected)) return actual === expected || Object.is(actual, expected);
  if (isBinary(expected) && isBinary(actual)) return viewOf(expected).equals(viewOf(actual));
  if (types.isMap(expected) || types.isSet(expected)) return isDeepStrictEqual(actual, expected);
  if (typeof expected.toJSON === 'function') {
    const json = isObject(actual) && typeof actual.toJSON === 'function' ? actual.toJSON() : actual;
    return matches(json, expected.toJSON(), isPartial);
  }
  if (!isObject(actual) || Array.isArray(actual) !== Array.isArray(expected)) return false;
  if (Array.isArray(actual) && actual.length !== expected.length) return false;
  if (types.isDate(actual) || types.isMap(actual) || types.isSet(actual) || isBinary(actual)) return false;
  const given = Object.keys(expected);
  // An instance that has only getters lists no properties, so it would match every object.
  const isOpen = isPartial && (given.length > 0 || isLiteral(expected));
  const names = [...given, ...(isOpen ? [] : Object.keys(actual))];
  return [...new Set(names)].every((name) => matches(actual[name], expected[name], isPartial));
}

/** Compares bytes that have no deserializer: as bytes, as text or as JSON, depending on `expected`. */
export function matchesBytes(bytes: Buffer | null, expected: unknown, isPartial = false): boolean {
  if (bytes === null || expected === null) return matches(bytes, expected, false);
  if (typeof expected === 'string') return bytes.equals(Buffer.from(expected));
  if (isBinary(expected)) return bytes.equals(viewOf(expected));
  const text = bytes.toString();
  if (types.isRegExp(expected)) return matches(text, expected, false);
  const wanted = written(expected);
  // Otherwise large integers stay numbers, which `expect.any(Number)` and rounded literals match.
  const json = jsonIn(text, hasUnsafeBigint(wanted) ? parseWithBigints : parseJson);
  const fits = (reading: unknown): boolean => matches(reading, expected, isPartial);
  if (!isMatcher(expected)) return json.some((value) => matches(value, wanted, isPartial));
  if (expected.inverse !== true) return [...json, text].some(fits);
  // A negation would always hold for the reading that it is not about.
  const isAboutText = typeof expected.sample === 'string' || types.isRegExp(expected.sample);
  return fits(isAboutText || json.length === 0 ? text : json[0]);
}

/** The value as `produce` would write it, without functions and with null for NaN. It keeps matchers. */
function written(expected: unknown): unknown {
  if (typeof expected === 'number') return Number.isFinite(expected) ? expected : null;
  if (typeof expected === 'function' || typeof expected === 'symbol') return undefined;
  if (!isObject(expected) || isMatcher(expected) || types.isRegExp(expected)) return expected;
  if (typeof expected.toJSON === 'function') return written(expected.toJSON());
  if (types.isBoxedPrimitive(expected)) return expected.valueOf();
  if (Array.isArray(expected)) return Array.from(expected, (item) => written(item) ?? null);
  const entries = Object.entries(expected).map(([name, member]) => [name, written(member)]);
  return entries.length === 0 ? expected : Object.fromEntries(entries);
}

function hasUnsafeBigint(expected: unknown): boolean {
  if (typeof expected === 'bigint') return !Number.isSafeInteger(Number(expected));
  return isObject(expected) && !isMatcher(expected) && Object.values(expected).some(hasUnsafeBigint);
}

function jsonIn(text: string, parse: (text: string) => unknown): unknown[] {
  try {
    return [parse(text)];
  } catch (error) {
    if (isErrorOf(error, SyntaxError)) return [];
    throw error;
  }
}
