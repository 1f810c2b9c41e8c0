/** Distinguishes large doubles from integers by their schema. */
import { closureOf, memberSchemas, type SchemaNode, variantsOf } from './schema-node.ts';

/** JavaScript writes a double from 2^53 to 10^21 like an integer. */
const isPrintedDouble = (value: unknown): boolean =>
  typeof value === 'bigint' && String(Number(value)) === String(value);

const hasPrintedDouble = (value: unknown): boolean =>
  typeof value === 'object' && value !== null
    ? Object.values(value).some(hasPrintedDouble)
    : isPrintedDouble(value);

/** Converts bigints to numbers in place, where that keeps their digits and the schema does not declare an integer. */
export function restoreDoubles(value: unknown, roots: () => readonly SchemaNode[]): unknown {
  return hasPrintedDouble(value) ? restored(value, roots()) : value;
}

function restored(value: unknown, given: readonly SchemaNode[]): unknown {
  const isContainer = typeof value === 'object' && value !== null;
  if (!isContainer && !isPrintedDouble(value)) return value;
  const schemas = closureOf(given, variantsOf);
  if (!isContainer) return schemas.some(({ types }) => types?.includes('integer')) ? value : Number(value);
  const container = value as Record<string, unknown>;
  for (const key of Object.keys(container))
    container[key] = restored(
      container[key],
      schemas.flatMap((node) => memberSchemas(node, key, Array.isArray(value))),
    );
  return value;
}
