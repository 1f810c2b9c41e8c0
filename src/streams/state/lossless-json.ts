// Keeps the types that JSON lacks in stores and internal topics. Their positions are listed in whitespace after the
// JSON text, so every JSON parser still reads the bytes. docs/internals/streams.md has the format.
import { isDate, isMap, isSet, isUint8Array } from 'node:util/types';
import { parseJson } from '../../base/json.ts';
import { parseRecordJson, toNumberOrBigint } from '../../base/json-integers.ts';
import { jsonOptionsOf, type Serde } from '../../clients/kafka/common/serde.ts';
import type { InternalSerde } from '../core/state-serdes.ts';

type Container = Record<string, unknown>;

interface ExtraType {
  has(value: unknown): boolean;
  toJson(value: never): unknown;
  /** Returns `json` itself if a serde's `check` has converted it already. */
  fromJson(json: unknown): unknown;
}

const isText = (json: unknown): json is string => typeof json === 'string';
const constant = (value: unknown): ExtraType => ({
  has: (other) => Object.is(other, value),
  toJson: () => null,
  fromJson: (json) => json ?? value,
});

const BIGINT: ExtraType = {
  has: (value) => typeof value === 'bigint',
  toJson: String,
  fromJson: (json) => (isText(json) ? BigInt(json) : json),
};

/** The index of a type is stored, so add new ones at the end. */
const TYPES: readonly ExtraType[] = [
  {
    has: isDate,
    toJson: (date: Date) => date.toJSON(),
    fromJson: (json) => (isText(json) || json === null ? new Date(json ?? Number.NaN) : json),
  },
  {
    has: Buffer.isBuffer,
    toJson: (bytes: Buffer) => bytes.toJSON(),
    fromJson: (json) =>
      Array.isArray((json as Container | null)?.data) ? Buffer.from(json as Buffer) : json,
  },
  {
    has: isUint8Array,
    toJson: (bytes: Uint8Array) => ({ ...bytes }),
    fromJson: (json) => (json && isPlain(json) ? Uint8Array.from(Object.values(json)) : json),
  },
  {
    has: isSet,
    toJson: (set: Set<unknown>) => [...set],
    fromJson: (json) => (Array.isArray(json) ? new Set(json) : json),
  },
  {
    has: isMap,
    toJson: (map: Map<unknown, unknown>) => [...map],
    fromJson: (json) => (Array.isArray(json) ? new Map(json) : json),
  },
  BIGINT,
  constant(Number.NaN),
  constant(Number.POSITIVE_INFINITY),
  constant(Number.NEGATIVE_INFINITY),
  constant(undefined),
];

const TYPE_SLOTS = 16;
const MARKS = /^(?:[ \t]+\r)+$/;
/** Deeper values take the slow path, where `JSON.stringify` reports a cycle. */
const MAX_PLAIN_DEPTH = 64;

/** For a `jsonSerde`, returns a serde that also restores dates, bytes, sets, maps, bigints and NaN. Others are returned as they are. */
export function lossless<T>(serde: Serde<T>, onInstance?: (className: string) => void): InternalSerde<T> {
  const parse = losslessParser(serde);
  if (parse === undefined) return serde;
  return {
    given: serde,
    serialize(value, context) {
      const text = isJson(value) ? JSON.stringify(value) : withMarks(value, onInstance);
      return text === undefined ? serde.serialize(value, context) : Buffer.from(text);
    },
    deserialize: (bytes) => parse(bytes.toString()),
  };
}

/** Reads the text that {@link lossless} writes. Undefined unless the serde is a `jsonSerde`. */
export function losslessParser<T>(serde: Serde<T>): ((text: string) => T) | undefined {
  const options = jsonOptionsOf(serde);
  if (options === undefined) return undefined;
  const { check = (json: unknown) => json as T, bigints = true } = options;
  return (text) => {
    // A stored bigint is marked text, so a long integer is a number, unless another serde has written it.
    const json = bigints ? parseRecordJson(text, toNumberOrBigint) : parseJson(text);
    return text.endsWith('\r')
      ? restore(json, text.slice(text.lastIndexOf('\n') + 1), check, bigints)
      : check(json);
  };
}

/** Also true for the objects of another realm. */
function isPlain(value: unknown): boolean {
  const prototype: unknown = Object.getPrototypeOf(value);
  return prototype === Object.prototype || prototype === null || Object.getPrototypeOf(prototype) === null;
}

/** Whether plain JSON returns the value as it is. */
export function isJson(value: unknown, depth = 0): boolean {
  if (typeof value === 'string' || typeof value === 'boolean' || value === null) return true;
  if (typeof value !== 'object') return Number.isFinite(value);
  if (depth > MAX_PLAIN_DEPTH) return false;
  if (Array.isArray(value)) {
    for (let at = 0; at < value.length; at++) if (!isJson(value[at], depth + 1)) return false;
    return true;
  }
  // Reading the constructor is much faster than reading the prototype.
  if (value.constructor !== Object && !isPlain(value)) return false;
  for (const name in value) {
    const property = (value as Container)[name];
    if (typeof property !== 'string' && property !== undefined && !isJson(property, depth + 1)) return false;
  }
  return true;
}

/** Undefined if JSON cannot express the value at all. */
function withMarks(root: unknown, onInstance: ((className: string) => void) | undefined): string | undefined {
  let marks = '';
  let distance = 0;
  const text: string | undefined = JSON.stringify(root, function (this: Container, name, json: unknown) {
    const isOmitted = json === undefined || typeof json === 'function' || typeof json === 'symbol';
    if (isOmitted && !Array.isArray(this)) return undefined;
    const value = this[name];
    const index = TYPES.findIndex((type) => type.has(value));
    const type = TYPES[index];
    // A subclass with its own `toJSON` keeps that form.
    if (type === undefined || (json !== value && (isSet(value) || isMap(value)))) {
      if (typeof value === 'object' && value !== null && !Array.isArray(value) && !isPlain(value))
        onInstance?.(value.constructor?.name);
      distance++;
      return json;
    }
    marks += `${(distance * TYPE_SLOTS + index).toString(2).replaceAll('0', ' ').replaceAll('1', '\t')}\r`;
    distance = 0;
    return type.toJson(value as never);
  });
  return text === undefined || marks === '' ? text : `${text}\n${marks}`;
}

/** `check` sees the plain JSON, as it does in a topic. With `bigints`, that includes bigints. */
function restore<T>(json: unknown, marks: string, check: (json: unknown) => T, bigints: boolean): T {
  if (!MARKS.test(marks)) return check(json);
  const types = new Map<number, ExtraType | undefined>();
  let position = -1;
  for (const mark of marks.slice(0, -1).split('\r')) {
    const code = Number.parseInt(mark.replaceAll(' ', '0').replaceAll('\t', '1'), 2);
    position += Math.floor(code / TYPE_SLOTS) + 1;
    types.set(position, TYPES[code % TYPE_SLOTS]);
  }
  // Children come before their parents, which are still arrays and objects then.
  const found: { readonly parents: string[]; readonly name: string; readonly type: ExtraType }[] = [];
  const parents: string[] = [];
  const markedTexts = new Set<string>();
  let next = 0;
  const visit = (name: string, value: unknown): void => {
    const type = types.get(next++);
    if (typeof value === 'object' && value !== null) {
      parents.push(name);
      for (const [key, child] of Object.entries(value)) visit(key, child);
      parents.pop();
    }
    if (type === undefined) return;
    found.push({ parents: [...parents], name, type });
    if (isText(value)) markedTexts.add(value);
  };
  visit('root', json);
  const result = { root: json };
  const convert = ({ parents, name, type }: (typeof found)[number]): void => {
    const holder = parents.reduce<unknown>((parent, key) => ownProperty(parent, key), result);
    const value = ownProperty(holder, name);
    // Text that `check` has computed is its result. Text that it has only moved, as by sorting, is restored.
    if (isText(value) && !markedTexts.has(value)) return;
    if (value !== undefined) Reflect.set(holder as object, name, type.fromJson(value));
  };
  if (bigints) for (const mark of found) if (mark.type === BIGINT) convert(mark);
  result.root = check(result.root);
  for (const mark of found) convert(mark);
  return result.root as T;
}

function ownProperty(holder: unknown, name: string): unknown {
  return Object.hasOwn(Object(holder), name) ? (holder as Container)[name] : undefined;
}
