import type { Schema } from '../../core/record.ts';

/** Debezium replaces a default such as now() or gen_random_uuid() with the zero of its type. */
function standsForFunction({ name = '', default: value }: Schema): boolean {
  if (name === 'io.debezium.data.Uuid') return /^[0-]+$/.test(String(value));
  const isTime =
    /^(?:io\.debezium\.time\.(?!Interval|\w+Duration)|org\.apache\.kafka\.connect\.data\.(?:Date|Time))/;
  return isTime.test(name) && /^(?:1970-01-01)?[T0:.Z+]*$/.test(String(value));
}

/**
 * The value that the sink gives to the existing rows when it adds a column for this field, or null. An optional field gives
 * null, because its default may have been set after the column was added. If the existing rows of the source table have another
 * value (see pg_attribute.attmissingval), only a new snapshot makes the copy equal.
 */
export function valueOfExistingRows(schema: Schema): unknown {
  return schema.optional || standsForFunction(schema) ? null : (schema.default ?? null);
}
