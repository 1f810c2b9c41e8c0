import type { ConsumerRecord } from './state/consumer-record.ts';

/** The fields of a record that are stored in the log. */
export type StoredRecord = Omit<ConsumerRecord, 'leaderEpoch' | 'deliveryCount' | 'unparsed'>;

/**
 * Converts a record for JSON output. Bytes that are not valid UTF-8 are base64-encoded, under a name ending
 * in `Base64`.
 */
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
