/** Derives a schema from the JSON text of an outbox payload, like Debezium's JsonSchemaData. */
import { getOrPut } from '../../base/collections.ts';
import { type KeptNumbers, markedNumberText, parseMarkingNumbers } from '../../base/exact-json.ts';
import { put } from '../../formats/common/definitions.ts';
import { int64Of, isRounded } from '../converters/json-text.ts';
import { inner, isInteger, isNull, isStruct, member } from '../converters/values.ts';
import { DataError } from '../core/errors.ts';
import type { Schema } from '../core/record.ts';

const MAX_DEPTH = 100;
const MAX_CACHED_SCHEMAS = 1000;
/** `2.0` is a float, and a long integer must keep its digits. */
const NUMBERS: KeptNumbers = { mayOccur: /\d[.eE]|\d{16}/, isKept: (text) => /[.eE]|\d{16}/.test(text) };
/** From the narrowest to the widest. */
const NUMBER_TYPES = ['int32', 'int64', 'float64'];

const isPresent = (json: unknown): boolean => json !== null;
const isFloatText = (text: string): boolean => /[.eE]/.test(text);

function typeOf(json: unknown): Schema['type'] {
  const text = markedNumberText(json);
  if (text !== undefined) return isFloatText(text) ? 'float64' : 'int64';
  if (typeof json === 'number') return isInteger(json, 32) ? 'int32' : 'int64';
  if (typeof json === 'string') return 'string';
  if (typeof json === 'boolean') return 'boolean';
  return Array.isArray(json) ? 'array' : 'struct';
}

/** The type that holds all values. Null alone has the type bytes. */
function commonType(values: readonly unknown[]): Schema['type'] {
  const types = [...new Set(values.map(typeOf))];
  if (types.length > 1 && !types.every((type) => NUMBER_TYPES.includes(type)))
    throw new DataError('an array has values of different types');
  return types.sort((a, b) => NUMBER_TYPES.indexOf(b) - NUMBER_TYPES.indexOf(a))[0] ?? 'bytes';
}

/** The schema of all values at one path. Debezium 3.4 drops empty arrays, and fields that only later elements have. */
function schemaOf(all: readonly unknown[], name: string, keepsNulls: boolean, depth: number): Schema {
  if (depth > MAX_DEPTH) throw new DataError(`it is nested deeper than ${MAX_DEPTH} levels`);
  const values = all.filter(isPresent);
  const type = commonType(values);
  if (type === 'array')
    return { type, optional: true, items: schemaOf(values.flat(), name, keepsNulls, depth + 1) };
  if (type !== 'struct') return { type, optional: true };
  const members = new Map<string, unknown[]>();
  for (const struct of values.filter(isStruct))
    for (const [key, value] of Object.entries(struct))
      if (keepsNulls || isPresent(value)) getOrPut(members, key, (): unknown[] => []).push(value);
  const fields = [...members].map(([key, found]) => ({
    name: key,
    schema: schemaOf(found, `${name}.${key}`, keepsNulls, depth + 1),
  }));
  return { type, optional: true, name, fields };
}

function numberOf(schema: Schema, text: string): number | bigint {
  if (isFloatText(text) && isRounded(text)) throw new DataError('a number has more digits than float64');
  const value = isFloatText(text) ? Number(text) : int64Of(text);
  const fits = typeof value === 'bigint' ? schema.type === 'int64' : Number.isFinite(value);
  if (value === undefined || !fits) throw new DataError('a number is too large for its type');
  return value;
}

function dataOf(schema: Schema, json: unknown): unknown {
  if (isNull(json)) return null;
  const text = markedNumberText(json);
  if (text !== undefined) return numberOf(schema, text);
  if (Array.isArray(json)) return json.map((item) => dataOf(inner(schema, 'items'), item));
  if (!isStruct(json)) return json;
  const struct = {};
  for (const field of schema.fields ?? [])
    put(struct, field.name, dataOf(field.schema, member(json, field.name)));
  return struct;
}

function parse(text: string): unknown {
  if (!/^\s*[{[]/.test(text)) throw new DataError('it is not a JSON object or array');
  try {
    return parseMarkingNumbers(text, NUMBERS);
  } catch (cause) {
    throw new DataError('it is not valid JSON', { cause });
  }
}

/** The function throws a DataError with the reason if the text has no schema. Equal schemas are the same object. */
export function payloadExpander(
  name: string,
  keepsNulls: boolean,
): (text: string) => { schema: Schema; value: unknown } {
  const schemas = new Map<string, Schema>();
  return (text) => {
    const json = parse(text);
    const derived = schemaOf([json], name, keepsNulls, 0);
    if (schemas.size > MAX_CACHED_SCHEMAS) schemas.clear();
    const schema = getOrPut(schemas, JSON.stringify(derived), () => derived);
    return { schema, value: dataOf(schema, json) };
  };
}
