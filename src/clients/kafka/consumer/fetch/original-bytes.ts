import type { ConsumerRecord } from '../state/consumer-record.ts';

export interface OriginalBytes {
  readonly key: Buffer | null;
  readonly value: Buffer | null;
}

/** Stored outside the records, because applications compare, print and forward those. */
const originals = new WeakMap<object, OriginalBytes>();

export function keepBytes(record: object, { key, value }: OriginalBytes): void {
  originals.set(record, { key, value });
}

/** The raw key and value of a record. They must have been kept, unless no deserializers were used. */
export function originalBytes(record: ConsumerRecord<unknown, unknown>): OriginalBytes {
  return originals.get(record) ?? (record as ConsumerRecord);
}
