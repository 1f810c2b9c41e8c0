/** The records of Connect's offsets topic: the key is `["NAME",{partition}]` and the value is the offset, both in JSON. */

import { type KeptNumbers, parseExactJson } from '../../base/exact-json.ts';
import { stringHashOrder } from '../../base/java-hash.ts';
import { isObject } from '../../base/json.ts';
import { isErrorOf } from '../../base/realm.ts';
import { quoted } from '../converters/json-text.ts';
import { DataError } from '../core/errors.ts';
import type { OffsetMap } from '../core/record.ts';

const UNSAFE_INTEGERS: KeptNumbers = {
  mayOccur: /\d{16}/,
  isKept: (text) => /^-?\d+$/.test(text) && !Number.isSafeInteger(Number(text)),
};

function scalar(key: string, value: unknown): string {
  if (typeof value === 'string') return quoted(value);
  if (value === null || typeof value === 'bigint' || typeof value === 'boolean' || Number.isFinite(value))
    return String(value);
  throw new DataError(`${key} in a source partition or offset must be a string, a number, a boolean or null`);
}

/** Writes the members in the order of a Java HashMap, whatever their order in `map`. */
export function encodeOffsetMap(map: OffsetMap): string {
  if (!isObject(map))
    throw new DataError('a source partition and a source offset must be objects, such as { position: 1 }');
  const keys = stringHashOrder(Object.keys(map).sort());
  return `{${keys.map((key) => `${quoted(key)}:${scalar(key, map[key])}`).join(',')}}`;
}

export function encodeOffsetKey(connector: string, partition: OffsetMap): string {
  return `[${quoted(connector)},${encodeOffsetMap(partition)}]`;
}

/** Keeps all digits of large integers. Throws if the text is not a JSON object. */
export function decodeOffsetMap(json: string): OffsetMap {
  const parsed = parseExactJson(json, UNSAFE_INTEGERS, BigInt);
  if (isObject(parsed)) return parsed as OffsetMap;
  throw new DataError(
    'a stored source offset is not a JSON object: alter or reset the offsets. After a reset, the source starts as a new one, and can repeat or miss records',
  );
}

/** Returns undefined for a key in another format. */
export function decodeOffsetKey(json: string): { connector: string; partition: OffsetMap } | undefined {
  try {
    const parsed = parseExactJson(json, UNSAFE_INTEGERS, BigInt);
    if (!Array.isArray(parsed) || parsed.length !== 2) return undefined;
    const [connector, partition]: unknown[] = parsed;
    if (typeof connector !== 'string' || !isObject(partition)) return undefined;
    return { connector, partition: partition as OffsetMap };
  } catch (error) {
    if (isErrorOf(error, SyntaxError)) return undefined;
    throw error;
  }
}
