/** The `schema` member of JsonConverter's envelope. */
import { DataError } from '../core/errors.ts';
import type { Schema, SchemaType } from '../core/record.ts';
import { jsonReader } from './json-reader.ts';
import { quoted } from './json-text.ts';
import { type JsonOptions, jsonWriter, schemalessJson } from './json-writer.ts';
import { inner, isNull, isStruct } from './values.ts';

const SAME_NAMES = [
  'int8',
  'int16',
  'int32',
  'int64',
  'boolean',
  'string',
  'bytes',
  'array',
  'map',
  'struct',
] as const;
const TYPES = new Map<unknown, SchemaType>([
  ['float', 'float32'],
  ['double', 'float64'],
  ...SAME_NAMES.map((type) => [type, type] as const),
]);
const NAMES = new Map([...TYPES].map(([name, type]) => [type, name]));
const MAX_DEPTH = 100;

export function schemaJson(schema: Schema, options: JsonOptions, field?: string): string {
  let text = `{"type":"${NAMES.get(schema.type)}"`;
  const parts =
    schema.type === 'array'
      ? (['items'] as const)
      : schema.type === 'map'
        ? (['keys', 'values'] as const)
        : [];
  for (const part of parts) text += `,"${part}":${schemaJson(inner(schema, part), options)}`;
  if (schema.type === 'struct')
    text += `,"fields":[${(schema.fields ?? []).map((one) => schemaJson(one.schema, options, one.name)).join()}]`;
  text += `,"optional":${schema.optional === true}`;
  for (const key of ['name', 'version', 'doc', 'parameters'] as const)
    if (!isNull(schema[key])) text += `,"${key}":${schemalessJson(schema[key])}`;
  if (!isNull(schema.default)) text += `,"default":${jsonWriter(schema, options)(schema.default)}`;
  return field === undefined ? `${text}}` : `${text},"field":${quoted(field)}}`;
}

/** A schema's name, version, doc and parameters, from the members with those names after `prefix`. */
export function describedBy(json: Readonly<Record<string, unknown>>, prefix = ''): Partial<Schema> {
  const [name, version, doc, parameters] = ['name', 'version', 'doc', 'parameters'].map(
    (key) => json[prefix + key],
  );
  const entries = isStruct(parameters) ? Object.entries(parameters) : [];
  if (entries.some(([, value]) => typeof value !== 'string'))
    throw new DataError('Schema parameters must be strings');
  return {
    ...(typeof name === 'string' && { name }),
    ...(typeof version === 'number' && { version }),
    ...(typeof doc === 'string' && { doc }),
    ...(entries.length > 0 && { parameters: parameters as Record<string, string> }),
  };
}

/** Adds a default that is given as parsed JSON. */
export function withJsonDefault(schema: Schema, json: unknown): Schema {
  return isNull(json) ? schema : { ...schema, default: jsonReader(schema, 'always', 'default')(json) };
}

export function schemaOfJson(json: unknown, depth = 0): Schema {
  if (depth > MAX_DEPTH) throw new DataError(`The schema is nested deeper than ${MAX_DEPTH} levels`);
  const type = isStruct(json) ? TYPES.get(json.type) : undefined;
  if (!isStruct(json) || type === undefined)
    throw new DataError(`A schema must be an object whose "type" is one of ${[...TYPES.keys()].join(', ')}`);
  const nested = (part: unknown): Schema => schemaOfJson(part, depth + 1);
  const fields = (): Schema['fields'] => {
    const list: unknown = json.fields;
    if (!Array.isArray(list) || !list.every((one) => typeof one?.field === 'string'))
      throw new DataError('A struct schema must have the array "fields", each with its name in "field"');
    return list.map((one) => ({ name: one.field, schema: nested(one) }));
  };
  const schema: Schema = {
    type,
    ...(json.optional === true && { optional: true }),
    ...describedBy(json),
    ...(type === 'array' && { items: nested(json.items) }),
    ...(type === 'map' && { keys: nested(json.keys), values: nested(json.values) }),
    ...(type === 'struct' && { fields: fields() }),
  };
  return withJsonDefault(schema, json.default);
}
