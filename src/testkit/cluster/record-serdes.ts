import { errorMessage } from '../../base/error-message.ts';
import {
  type AsyncDeserializer,
  type AsyncSerializer,
  type Deserializer,
  isAsyncDeserializer,
  isAsyncSerializer,
  type Serializer,
} from '../../clients/kafka/common/serde.ts';
import type { ProducerRecord } from '../../clients/kafka/producer/state/producer-record.ts';
import { shown } from '../common/notation.ts';
import { bytesOf, type DecodedRecord, type NewRecord, type TestRecord, withRaw } from './records.ts';

/** A part without a deserializer is read as a string. */
export interface Deserializers<K, V> {
  readonly keyDeserializer?: Deserializer<K> | AsyncDeserializer<K>;
  readonly valueDeserializer?: Deserializer<V> | AsyncDeserializer<V>;
}

/** A part without a serializer is written as a string, as bytes or as JSON. */
export interface Serializers {
  readonly keySerializer?: Serializer<never> | AsyncSerializer<never>;
  readonly valueSerializer?: Serializer<never> | AsyncSerializer<never>;
}

export function checkSerdes(options: Serializers | Deserializers<unknown, unknown>): void {
  for (const [name, serde] of Object.entries(options)) {
    const method = /(?:Des|S)erialize/.exec(name)?.[0].toLowerCase();
    if (
      method === undefined ||
      serde === undefined ||
      method in Object(serde) ||
      `${method}Async` in Object(serde)
    )
      continue;
    const remedy =
      typeof serde === 'function'
        ? `call it, as in ${serde.name || 'jsonSerde'}()`
        : `specify an object with ${method}()`;
    throw new TypeError(`${name} is ${shown(serde)}: ${remedy}`);
  }
}

/** Returns a record for a producer of bytes. */
export async function serialized(
  topic: string,
  record: NewRecord,
  serializers: Serializers,
): Promise<ProducerRecord<Uint8Array, Uint8Array>> {
  const { addedHeaders = [], ...fields } = record;
  // An asynchronous serializer may change this list.
  const headers = Object.entries(record.headers ?? {}).map(([key, value]) => ({ key, value }));
  headers.push(...addedHeaders);
  const serialize = async (part: 'key' | 'value'): Promise<Uint8Array | null> => {
    const [serializer, content] = [serializers[`${part}Serializer`], record[part]];
    if (serializer === undefined || content === undefined || content === null) return bytesOf(content);
    return isAsyncSerializer(serializer)
      ? serializer.serializeAsync(content as never, { topic, part, headers })
      : serializer.serialize(content as never, { topic, part });
  };
  return { ...fields, topic, key: await serialize('key'), value: await serialize('value'), headers };
}

/** Rejects with an error that names the record. */
export async function deserialized(
  record: TestRecord,
  deserializers: Deserializers<unknown, unknown>,
): Promise<DecodedRecord> {
  const { topic, partition, offset, headers } = record.raw;
  const deserialize = async (part: 'key' | 'value'): Promise<unknown> => {
    const [deserializer, bytes] = [deserializers[`${part}Deserializer`], record.raw[part]];
    if (deserializer === undefined || bytes === null) return record[part];
    try {
      return isAsyncDeserializer(deserializer)
        ? await deserializer.deserializeAsync(bytes, { topic, part, headers })
        : deserializer.deserialize(bytes, { topic, part });
    } catch (cause) {
      const where = `the ${part} at offset ${offset} of ${topic}-${partition}`;
      throw new Error(`${where} cannot be deserialized: ${errorMessage(cause)}`, { cause });
    }
  };
  return withRaw({ ...record, key: await deserialize('key'), value: await deserialize('value') }, record.raw);
}
