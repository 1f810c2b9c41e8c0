import { types } from 'node:util';
import { getOrPut } from '../../base/collections.ts';
import { isObject } from '../../base/json.ts';
import { stringifyWithBigints } from '../../base/json-integers.ts';
import { checkJsonValue } from '../../base/whole-json.ts';
import { entriesOf, fieldOf, inheritedGetters } from '../common/definitions.ts';
import { closureOf, memberSchemas, type SchemaNode, variantsOf } from './schema-node.ts';

/** Deeper values may be circular, which the slower path reports. */
export const MAX_QUICK_DEPTH = 100;

/**
 * Like `JSON.stringify`, but writes bigints, and reads the inherited getters that the schema declares as properties. Other getters
 * are often computed or lead to related entities, and are read only if the object would otherwise be empty.
 */
export function stringify(value: unknown, root: () => SchemaNode): string {
  checkJsonValue(value);
  if (!needsCare(value, 0)) return JSON.stringify(value);
  const schemasOf = new Map<unknown, readonly SchemaNode[]>();
  const copies = new Map<object, object>();
  return stringifyWithBigints(value, (holder, key, member) => {
    const own = schemasOf.get(holder)?.flatMap((node) => memberSchemas(node, key, Array.isArray(holder)));
    const schemas = closureOf(own ?? [root()], variantsOf);
    const hasGetters = isObject(member) && !ArrayBuffer.isView(member) && inheritedGetters(member).length > 0;
    const result = hasGetters ? getOrPut(copies, member, () => withGetters(member, schemas)) : member;
    schemasOf.set(result, schemas);
    return result;
  });
}

function needsCare(value: unknown, depth: number): boolean {
  if (typeof value !== 'object' || value === null) return typeof value === 'bigint';
  if (depth > MAX_QUICK_DEPTH || inheritedGetters(value).length > 0) return true;
  // The result of `toJSON` can contain instances too.
  if ('toJSON' in value) return !types.isDate(value);
  return (Array.isArray(value) ? value : Object.values(value)).some((each) => needsCare(each, depth + 1));
}

function withGetters(object: Record<string, unknown>, schemas: readonly SchemaNode[]): object {
  const names = new Set([
    ...Object.keys(object),
    ...schemas.flatMap((node) => [...node.properties.keys(), ...node.required]),
  ]);
  const copy = Object.fromEntries(
    names.size === 0 ? entriesOf(object) : [...names].map((name) => [name, fieldOf(object, name)]),
  );
  checkJsonValue(copy);
  return copy;
}
