import type { ConsumerRecord } from './state/consumer-record.ts';

/** What stands in the log of a record. */
export type StoredRecord = Omit<ConsumerRecord, 'leaderEpoch' | 'deliveryCount' | 'unparsed'>;

/** A record for programs; bytes that are no UTF-8 come in base64, under a name that says so. */
export function recordJson(record: StoredRecord): Readonly<Record<string, unknown>> {
  const { topic, partition, offset, timestamp, exactTimestamp, timestampType, key, value, headers } = record;
  return {
    topic,
    partition,
    offset,
    timestamp,
    ...(exactTimestamp === undefined ? {} : { exactTimestamp: String(exactTimestamp) }),
    timestampType,
    ...named('key', key),
    ...named('value', value),
    headers: headers.map((header) => ({ key: header.key, ...named('value', header.value) })),
  };
}

function named(name: string, content: Buffer | null): Readonly<Record<string, string | null>> {
  if (content === null) return { [name]: null };
  const text = content.toString('utf8');
  return Buffer.from(text, 'utf8').equals(content)
    ? { [name]: text }
    : { [`${name}Base64`]: content.toString('base64') };
}
