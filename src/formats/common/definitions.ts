import { isObject } from '../../base/json.ts';
import { rulesIn, type SchemaRule } from './rules.ts';

export type SchemaType = 'AVRO' | 'PROTOBUF' | 'JSON';

export interface SchemaReference {
  /** The name used in the schema: an Avro type's full name, an import path or a `$ref` URL. */
  readonly name: string;
  readonly subject: string;
  readonly version: number;
}

export interface SchemaDefinition {
  readonly type: SchemaType;
  /** The schema text, or the bytes of its file. Avro and JSON schemas may also be passed as objects. */
  readonly schema: string | object;
  readonly references?: readonly SchemaReference[] | undefined;
}

/** A schema as returned by a registry. */
export interface StoredSchema extends SchemaDefinition {
  readonly schema: string;
  readonly references: readonly SchemaReference[];
}

/** A schema with what a registry tells clients about it. */
export interface RegisteredSchema extends StoredSchema {
  /** Identifies the schema in every registry and context. Older registries have none. */
  readonly guid?: string | undefined;
  /** Absent if the schema has no enabled rules. */
  readonly rules?: readonly SchemaRule[] | undefined;
}

export interface SubjectVersion extends RegisteredSchema {
  readonly id: number;
  readonly subject: string;
  readonly version: number;
}

/** Excludes Date, Map and Set, which have no own keys and would be written as empty. */
export const isPlain = (value: unknown): value is Record<string, unknown> =>
  isObject(value) && Object.prototype.toString.call(value) === '[object Object]';

const GETTERS = new WeakMap<object, readonly string[]>();

/** The names of the getters that an object inherits, as an instance of a class does. `Object.keys` omits them. */
export function inheritedGetters(object: object): readonly string[] {
  const prototype: object | null = Object.getPrototypeOf(object);
  if (prototype === null || prototype === Object.prototype) return [];
  let names = GETTERS.get(prototype);
  if (names === undefined) {
    const declared = Object.entries(Object.getOwnPropertyDescriptors(prototype))
      .filter(([name, { get }]) => get !== undefined && name !== '__proto__')
      .map(([name]) => name);
    names = [...new Set([...declared, ...inheritedGetters(prototype)])];
    GETTERS.set(prototype, names);
  }
  return names;
}

/** Reads a field of a value to encode: an own property or an inherited getter, but not a method such as `toString`. */
export function fieldOf(object: Record<string, unknown>, name: string): unknown {
  return Object.hasOwn(object, name) || inheritedGetters(object).includes(name) ? object[name] : undefined;
}

/** Like `Object.entries`, with inherited getters. For maps, whose keys no schema lists. */
export function entriesOf(object: Record<string, unknown>): [string, unknown][] {
  const entries = Object.entries(object);
  for (const name of inheritedGetters(object))
    if (!Object.hasOwn(object, name)) entries.push([name, object[name]]);
  return entries;
}

/** Sets a property with an untrusted key, without prototype pollution. */
export function put(object: Record<string, unknown>, key: string, value: unknown): void {
  if (key === '__proto__')
    Object.defineProperty(object, key, { value, enumerable: true, writable: true, configurable: true });
  else object[key] = value;
}

export const isId = (value: unknown): value is number =>
  typeof value === 'number' && Number.isInteger(value) && value >= 0 && value < 2 ** 31;

export const isGuid = (value: unknown): value is string =>
  typeof value === 'string' && /^[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}$/i.test(value);

export const isSchemaType = (value: unknown): value is SchemaType =>
  value === 'AVRO' || value === 'PROTOBUF' || value === 'JSON';

// This and the following functions parse registry responses, and return undefined for an unexpected shape.

export function listIn<T>(response: unknown, read: (element: unknown) => T | undefined): T[] | undefined {
  if (!Array.isArray(response)) return undefined;
  const list = response.map(read);
  return list.every((element) => element !== undefined) ? list : undefined;
}

function referenceIn(response: unknown): SchemaReference | undefined {
  const { name, subject, version } = isObject(response) ? response : {};
  // -1 means the latest version.
  const isVersion = isId(version) || version === -1;
  return typeof name === 'string' && typeof subject === 'string' && isVersion
    ? { name, subject, version }
    : undefined;
}

export function schemaIn(response: unknown): StoredSchema | undefined {
  const { schema, schemaType, references: listed } = isObject(response) ? response : {};
  const type = schemaType ?? 'AVRO';
  const references = listIn(listed ?? [], referenceIn);
  return typeof schema === 'string' && isSchemaType(type) && references
    ? { type, schema, references }
    : undefined;
}

export function registeredIn(response: unknown): RegisteredSchema | undefined {
  const { guid, ruleSet } = isObject(response) ? response : {};
  const [stored, rules] = [schemaIn(response), rulesIn(ruleSet)];
  return (
    stored && {
      ...stored,
      ...(isGuid(guid) && { guid: guid.toLowerCase() }),
      ...(rules.length > 0 && { rules }),
    }
  );
}

export function versionIn(response: unknown): SubjectVersion | undefined {
  const { id, subject, version } = isObject(response) ? response : {};
  const stored = registeredIn(response);
  return stored && isId(id) && typeof subject === 'string' && isId(version)
    ? { id, subject, version, ...stored }
    : undefined;
}

/** Whether a Protobuf schema is a `FileDescriptorProto` in base64. Every statement of a `.proto` file has a character that base64 lacks. */
export const isProtoDescriptor = (schema: string): boolean => /^[\w+/]+={0,2}$/.test(schema.trim());
