import { isStruct, type Struct } from '../converters/values.ts';
import type { Schema } from '../core/record.ts';

/** Debezium requires a schema. Without one, an envelope is recognized by its members. */
export function isEnvelope(schema: Schema | undefined, value: unknown): value is Struct {
  if (!isStruct(value)) return false;
  if (schema !== undefined) return schema.name?.endsWith('.Envelope') === true;
  return typeof value.op === 'string' && isStruct(value.source) && ('after' in value || 'before' in value);
}
