export type SchemaType = 'AVRO' | 'PROTOBUF' | 'JSON';

export interface SchemaReference {
  /** What the schema calls it: the full name of an Avro type, the path of an import, the URL of a `$ref`. */
  readonly name: string;
  readonly subject: string;
  readonly version: number;
}

export interface SchemaDefinition {
  readonly type: SchemaType;
  /** Its text; that of Avro and JSON Schema may be given parsed. */
  readonly schema: string | object;
  readonly references?: readonly SchemaReference[] | undefined;
}

/** A schema as a registry hands it out. */
export interface StoredSchema extends SchemaDefinition {
  readonly schema: string;
  readonly references: readonly SchemaReference[];
}

export interface SubjectVersion extends StoredSchema {
  readonly id: number;
  readonly subject: string;
  readonly version: number;
}

export const isObject = (value: unknown): value is Record<string, unknown> =>
  typeof value === 'object' && value !== null && !Array.isArray(value);

/** A Date, a Map or a Set has no keys, and would be written as nothing. */
export const isPlain = (value: unknown): value is Record<string, unknown> =>
  isObject(value) && Object.prototype.toString.call(value) === '[object Object]';

/** Sets a key that a stranger has chosen. */
export function put(object: Record<string, unknown>, key: string, value: unknown): void {
  if (key === '__proto__')
    Object.defineProperty(object, key, { value, enumerable: true, writable: true, configurable: true });
  else object[key] = value;
}

export const isId = (value: unknown): value is number =>
  typeof value === 'number' && Number.isInteger(value) && value >= 0 && value < 2 ** 31;

export const isSchemaType = (value: unknown): value is SchemaType =>
  value === 'AVRO' || value === 'PROTOBUF' || value === 'JSON';

// What follows reads the answers of a registry, and gives undefined for one of another shape.

export function listIn<T>(response: unknown, read: (element: unknown) => T | undefined): T[] | undefined {
  if (!Array.isArray(response)) return undefined;
  const list = response.map(read);
  return list.every((element) => element !== undefined) ? list : undefined;
}

function referenceIn(response: unknown): SchemaReference | undefined {
  const { name, subject, version } = isObject(response) ? response : {};
  // -1 is the latest.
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

export function versionIn(response: unknown): SubjectVersion | undefined {
  const { id, subject, version } = isObject(response) ? response : {};
  const stored = schemaIn(response);
  return stored && isId(id) && typeof subject === 'string' && isId(version)
    ? { id, subject, version, ...stored }
    : undefined;
}
