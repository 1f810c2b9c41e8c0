import type { ConsumerRecord } from '../state/consumer-record.ts';

export interface OriginalBytes {
  readonly key: Buffer | null;
  readonly value: Buffer | null;
}

/** Beside the records, not in them: they are compared, printed and sent on as they are. */
const originals = new WeakMap<object, OriginalBytes>();

export function keepBytes(record: object, { key, value }: OriginalBytes): void {
  originals.set(record, { key, value });
}

/** Of a record whose bytes were kept, or that was made without deserializers. */
export function originalBytes(record: ConsumerRecord<unknown, unknown>): OriginalBytes {
  return originals.get(record) ?? (record as ConsumerRecord);
}
