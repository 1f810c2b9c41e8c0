import { isStruct, type Struct } from '../converters/values.ts';
import type { Schema } from '../core/record.ts';

/** Debezium requires a schema. Without one, an envelope is recognized by its members. */
export function isEnvelope(schema: Schema | undefined, value: unknown): value is Struct {
  if (!isStruct(value)) return false;
  if (schema !== undefined) return schema.name?.endsWith('.Envelope') === true;
  return typeof value.op === 'string' && isStruct(value.source) && ('after' in value || 'before' in value);
}

/** Debezium's schemas for times since the epoch, with the number of their units in a millisecond. */
export const UNITS_PER_MS: ReadonlyMap<string | undefined, bigint> = new Map([
  ['io.debezium.time.Timestamp', 1n],
  ['io.debezium.time.MicroTimestamp', 1000n],
  ['io.debezium.time.NanoTimestamp', 1_000_000n],
]);
