import avsc from 'avsc';
import { isObject } from '../common/definitions.ts';
import type { Source } from '../common/format.ts';
import { parseExactly } from './exact-json.ts';

export interface Field {
  readonly name: string;
  readonly type: AvroType;
  /** The default as written in the schema; undefined if there is none. */
  readonly default: unknown;
}

export interface Union {
  readonly kind: 'union';
  readonly branches: readonly AvroType[];
  /** Two branches have the same JavaScript type, so a value must name its branch. */
  readonly isAmbiguous: boolean;
}

/** `name` is the type's branch name in a union: its full name, or else its kind. */
export type AvroType = { readonly name: string } & (
  | { readonly kind: 'null' | 'boolean' | 'int' | 'long' | 'float' | 'double' | 'bytes' | 'string' }
  | { readonly kind: 'fixed'; readonly size: number }
  | { readonly kind: 'enum'; readonly symbols: readonly string[] }
  | { readonly kind: 'array' | 'map'; readonly of: AvroType }
  | { readonly kind: 'record'; readonly fields: Field[]; readonly fieldNames: ReadonlySet<string> }
  | Union
);

/** The maximum nesting depth of values. */
export const MAX_DEPTH = 500;

/** The JavaScript type of each Avro kind. */
export const JS_TYPES: Readonly<Record<AvroType['kind'], string>> = {
  null: 'null',
  boolean: 'boolean',
  int: 'number',
  long: 'number',
  float: 'number',
  double: 'number',
  bytes: 'bytes',
  fixed: 'bytes',
  string: 'string',
  enum: 'string',
  array: 'array',
  map: 'object',
  record: 'object',
  union: 'union',
};

/** Parses a schema. avsc validates it and resolves its names. */
export function parseAvro(text: string, referred: readonly Source[]): AvroType {
  const defaults = new Map<avsc.Type, unknown[]>();
  const bare = new Set<unknown>();
  const options: Partial<avsc.ForSchemaOptions> = {
    registry: Object.create(null),
    wrapUnions: true,
    // Validate defaults only on use: registries contain invalid ones, and avsc rejects longs beyond 2^53.
    typeHook(schema: unknown, inner) {
      if (!isObject(schema) || !Array.isArray(schema.fields) || bare.has(schema)) return undefined;
      const copy = { ...schema, fields: schema.fields.map(({ name, type }) => ({ name, type })) };
      bare.add(copy);
      const type = avsc.Type.forSchema(copy as avsc.Schema, inner);
      defaults.set(
        type,
        schema.fields.map((field) => field.default),
      );
      return type;
    },
  };
  // Deduplicate, because one schema may be referenced under the names of several of its types.
  for (const one of new Set(referred.map((source) => source.text)))
    avsc.Type.forSchema(parseExactly(one) as avsc.Schema, options);
  const records = new Map<avsc.Type, AvroType>();
  const { types } = avsc;
  const convert = (type: avsc.Type): AvroType => {
    const name = type.branchName ?? 'union';
    if (type instanceof types.RecordType) {
      const known = records.get(type);
      if (known !== undefined) return known;
      const fields: Field[] = [];
      const fieldNames = new Set(type.fields.map((field) => field.name));
      const record = { kind: 'record', name, fields, fieldNames } as const;
      records.set(type, record);
      for (const [at, field] of type.fields.entries())
        fields.push({ name: field.name, type: convert(field.type), default: defaults.get(type)?.[at] });
      return record;
    }
    if (type instanceof types.WrappedUnionType) {
      const branches = type.types.map(convert);
      const isAmbiguous = new Set(branches.map(({ kind }) => JS_TYPES[kind])).size < branches.length;
      return { kind: 'union', name, branches, isAmbiguous };
    }
    if (type instanceof types.ArrayType) return { kind: 'array', name, of: convert(type.itemsType) };
    if (type instanceof types.MapType) return { kind: 'map', name, of: convert(type.valuesType) };
    if (type instanceof types.EnumType) return { kind: 'enum', name, symbols: type.symbols };
    if (type instanceof types.FixedType) return { kind: 'fixed', name, size: type.size };
    return { kind: type.typeName, name } as AvroType;
  };
  return convert(avsc.Type.forSchema(parseExactly(text) as avsc.Schema, options));
}
