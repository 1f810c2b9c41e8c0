import { errorMessage } from '../../../../base/error-message.ts';
import { KafkaError } from '../../common/kafka-error.ts';
import {
  type AsyncDeserializer,
  type Deserializer,
  isAsyncDeserializer,
  type SerdeContext,
} from '../../common/serde.ts';
import type { ConsumerRecord, UnparsablePolicy, UnparsedRecord } from '../state/consumer-record.ts';
import type { RawRecord, RecordFactory } from './record-decoder.ts';

export interface RecordRules<K, V> {
  readonly keyDeserializer: Deserializer<K> | AsyncDeserializer<K>;
  readonly valueDeserializer: Deserializer<V> | AsyncDeserializer<V>;
  readonly onUnparsable: UnparsablePolicy;
}

/** Rules whose deserializers are both synchronous. */
export interface SyncRules<K, V> extends RecordRules<K, V> {
  readonly keyDeserializer: Deserializer<K>;
  readonly valueDeserializer: Deserializer<V>;
}

export function areSyncRules<K, V>(rules: RecordRules<K, V>): rules is SyncRules<K, V> {
  return !isAsyncDeserializer(rules.keyDeserializer) && !isAsyncDeserializer(rules.valueDeserializer);
}

/** Returns a function that deserializes a topic's raw records and applies the `onUnparsable` policy. */
export function recordFactory<K, V>(
  topic: string,
  rules: SyncRules<K, V>,
): RecordFactory<ConsumerRecord<K, V>> {
  const { keyDeserializer, valueDeserializer } = rules;
  const keyContext: SerdeContext = { topic, part: 'key' };
  const valueContext: SerdeContext = { topic, part: 'value' };
  return (raw) => {
    let key: K | null = null;
    let value: V | null = null;
    let unparsed: UnparsedRecord | undefined;
    try {
      if (raw.key !== null) key = keyDeserializer.deserialize(raw.key, keyContext);
    } catch (error) {
      unparsed = refused(raw, 'key', error);
    }
    try {
      if (raw.value !== null) value = valueDeserializer.deserialize(raw.value, valueContext);
    } catch (error) {
      unparsed ??= refused(raw, 'value', error);
    }
    return recordOf(raw, key, value, unparsed, rules.onUnparsable);
  };
}

/**
 * Returns undefined if the policy skips the record, and throws the record's error if the policy is `fail`.
 */
export function recordOf<K, V>(
  raw: RawRecord,
  key: K | null,
  value: V | null,
  unparsed: UnparsedRecord | undefined,
  policy: UnparsablePolicy,
): ConsumerRecord<K, V> | undefined {
  if (unparsed !== undefined && isSkipped(unparsed, policy)) return undefined;
  const { timestamp } = raw;
  const record: ConsumerRecord<K, V> = {
    topic: raw.topic,
    partition: raw.partition,
    offset: raw.offset,
    timestamp: Number(timestamp),
    timestampType: raw.timestampType,
    key,
    value,
    headers: raw.headers,
    leaderEpoch: raw.leaderEpoch,
    deliveryCount: raw.deliveryCount,
    unparsed,
  };
  return typeof timestamp === 'bigint' ? { ...record, exactTimestamp: timestamp } : record;
}

export function refused(raw: RawRecord, part: 'key' | 'value', cause: unknown): UnparsedRecord {
  const { topic, partition, offset, key, value } = raw;
  const why = errorMessage(cause);
  const error = new KafkaError(
    'SERIALIZATION',
    `the ${part} of ${topic}-${partition} at offset ${offset} does not parse: ${why}; check the deserializer, or seek past it to continue without this record, or set onUnparsable for all such records`,
    { cause },
  );
  return { topic, partition, offset, part, error, key, value };
}

function isSkipped(record: UnparsedRecord, policy: UnparsablePolicy): boolean {
  const action = typeof policy === 'function' ? policy(record) : policy;
  if (action === 'fail') throw record.error;
  return action === 'skip';
}
