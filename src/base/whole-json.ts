/** Writes JSON that has all of a value's content. */
import { isBoxedPrimitive, isDate, isMap, isSet, isTypedArray } from 'node:util/types';
import { stringifyWithBigints } from './json-integers.ts';
import { shortened } from './text.ts';

/** A value of this depth is tested for a cycle. */
const CYCLE_DEPTH = 200;

/** Like `JSON.stringify`, but with {@link checkJsonValue}. With `bigints`, it writes them as integers. */
export function stringifyWhole(value: unknown, bigints: boolean): string {
  const text: string | undefined =
    checkJsonValue(value) && bigints ? stringifyWithBigints(value) : JSON.stringify(value);
  if (text === undefined) throw new TypeError(`cannot serialize ${typeof value} as JSON`);
  return text;
}

/** Throws a TypeError for content that `JSON.stringify` writes as `{}` or `null`, and for typed arrays. Returns whether there is a bigint. */
export function checkJsonValue(value: unknown): boolean {
  return inspect(value, '', 0);
}

/** A replacer would be several times slower, and so would catching the error for a bigint. */
function inspect(value: unknown, name: string, depth: number): boolean {
  if (typeof value === 'number' && !Number.isFinite(value))
    throw refusal(name, String(value), 'use null or a string');
  if (typeof value !== 'object' || value === null) return typeof value === 'bigint';
  if (depth === CYCLE_DEPTH) stringifyWithBigints(value);
  const { constructor: type, toJSON } = value as { constructor?: unknown; toJSON?: unknown };
  if (typeof toJSON !== 'function') return inspectMembers(value, type === Object, name, depth);
  if (isDate(value)) {
    if (Number.isNaN(value.getTime())) throw refusal(name, 'an invalid Date', 'use null');
    return false;
  }
  if (Buffer.isBuffer(value)) return false;
  const json: unknown = toJSON.call(value, name);
  return typeof json === 'object' && json !== null
    ? inspectMembers(json, false, name, depth)
    : inspect(json, name, depth);
}

function inspectMembers(value: object, isPlain: boolean, name: string, depth: number): boolean {
  let hasBigint = false;
  if (Array.isArray(value)) {
    for (const element of value)
      if (typeof element !== 'string' && inspect(element, name, depth + 1)) hasBigint = true;
    return hasBigint;
  }
  if (!isPlain) refuseHiddenContent(value, name);
  let isEmpty = true;
  for (const key in value) {
    isEmpty = false;
    const member = (value as Record<string, unknown>)[key];
    if (typeof member === 'string' || Number.isFinite(member)) continue;
    if (Object.hasOwn(value, key) && inspect(member, key, depth + 1)) hasBigint = true;
  }
  // Before Node 22, the constructor of an iterator is Object.
  if (isPlain && isEmpty) refuseHiddenContent(value, name);
  return hasBigint;
}

/** Built-in classes such as Set, Promise and Error do not keep their content in enumerable properties. */
function refuseHiddenContent(value: object, name: string): void {
  const tag = Object.prototype.toString.call(value);
  if (tag === '[object Object]' || isBoxedPrimitive(value)) return;
  const what = `an instance of ${tag.slice('[object '.length, -1)}`;
  if (isTypedArray(value)) throw refusal(name, what, 'use [...array], or Base64 text for bytes');
  if (isSet(value)) throw refusal(name, 'a Set', 'use [...set]');
  if (isMap(value)) throw refusal(name, 'a Map', 'use Object.fromEntries(map)');
  if (Object.keys(value).length > 0) return;
  if (Symbol.iterator in value) throw refusal(name, what, 'use [...values]');
  const remedy = tag === '[object Promise]' ? 'await it' : 'convert it to a string, an array or an object';
  throw refusal(name, what, remedy);
}

function refusal(name: string, what: string, remedy: string): TypeError {
  const where = name === '' ? '' : ` in the property ${shortened(name)}`;
  return new TypeError(`JSON cannot hold ${what}${where}: ${remedy}`);
}
