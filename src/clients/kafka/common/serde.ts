import { parseJson } from '../../../base/json.ts';
import { KafkaError } from './kafka-error.ts';

/** Where the bytes belong. */
export interface SerdeContext {
  readonly topic: string;
  readonly part: 'key' | 'value';
}

/** Values to bytes. Never called with null or undefined, which become a record's null. */
export interface Serializer<T> {
  /** Throws when it cannot; the send rejects with a {@link KafkaError} of code SERIALIZATION then. */
  serialize(value: T, context: SerdeContext): Uint8Array;
}

/** Bytes to values. Never called for a record's null, which stays null. */
export interface Deserializer<T> {
  /** Throws when it cannot; what happens then is the consumer's policy. `bytes` may be kept. */
  deserialize(bytes: Buffer, context: SerdeContext): T;
}

export interface Serde<T> extends Serializer<T>, Deserializer<T> {}

export interface SerializeContext extends SerdeContext {
  /** Those of the record, in order. What is in this list when both parts are serialized is sent. */
  readonly headers: { readonly key: string; readonly value: Uint8Array | string | null }[];
}

export interface DeserializeContext extends SerdeContext {
  /** Those of the record, in order. */
  readonly headers: readonly { readonly key: string; readonly value: Buffer | null }[];
}

/** A {@link Serializer} that sees the headers, may change them, and may take its time. Records keep their order. */
export interface AsyncSerializer<T> {
  serializeAsync(value: T, context: SerializeContext): Uint8Array | PromiseLike<Uint8Array>;
}

/** A {@link Deserializer} that sees the headers and may take its time. It may be called again for the same record. */
export interface AsyncDeserializer<T> {
  /** An error with `retriable: true` says that the record is not to blame: it is tried again, whatever the policy. */
  deserializeAsync(bytes: Buffer, context: DeserializeContext): T | PromiseLike<T>;
}

export interface AsyncSerde<T> extends AsyncSerializer<T>, AsyncDeserializer<T> {}

/** One that has `serialize` as well is called by that: its other method may be for anything. */
export function isAsyncSerializer<T>(
  serializer: Serializer<T> | AsyncSerializer<T> | undefined,
): serializer is AsyncSerializer<T> {
  return 'serializeAsync' in Object(serializer) && !('serialize' in Object(serializer));
}

/** As {@link isAsyncSerializer}. */
export function isAsyncDeserializer<T>(
  deserializer: Deserializer<T> | AsyncDeserializer<T>,
): deserializer is AsyncDeserializer<T> {
  return 'deserializeAsync' in Object(deserializer) && !('deserialize' in Object(deserializer));
}

export function isThenable(value: unknown): value is PromiseLike<unknown> {
  return typeof (value as { then?: unknown } | null | undefined)?.then === 'function';
}

/** Whether a serde says by this error that the same call may succeed later. */
export function isRetriableSerdeError(error: unknown): boolean {
  return (error as { retriable?: unknown } | null | undefined)?.retriable === true;
}

/** UTF-8. */
export const stringSerde: Serde<string> = {
  serialize: (value) => Buffer.from(value, 'utf8'),
  deserialize: (bytes) => bytes.toString('utf8'),
};

/** Bytes as they are. */
export const bytesSerde: Serde<Buffer> = {
  serialize: (value) => value,
  deserialize: (bytes) => bytes,
};

/** JSON in UTF-8. What is read is taken to be a `T`, unless `check` says otherwise by throwing. */
export function jsonSerde<T>(check?: (value: unknown) => T): Serde<T> {
  return {
    serialize(value) {
      const text: string | undefined = JSON.stringify(value);
      if (text === undefined) throw new KafkaError('SERIALIZATION', `${typeof value} cannot be said in JSON`);
      return Buffer.from(text, 'utf8');
    },
    deserialize(bytes) {
      const value: unknown = parseJson(bytes.toString('utf8'));
      return check === undefined ? (value as T) : check(value);
    },
  };
}

/** 4 bytes, big-endian (`IntegerSerializer`). */
export const int32Serde: Serde<number> = fixed(
  4,
  (bytes, value) => bytes.writeInt32BE(value),
  (bytes) => bytes.readInt32BE(),
);

/** 8 bytes, big-endian (`LongSerializer`). */
export const int64Serde: Serde<bigint> = fixed(
  8,
  (bytes, value) => bytes.writeBigInt64BE(value),
  (bytes) => bytes.readBigInt64BE(),
);

/** 8 bytes, big-endian (`DoubleSerializer`). */
export const float64Serde: Serde<number> = fixed(
  8,
  (bytes, value) => bytes.writeDoubleBE(value),
  (bytes) => bytes.readDoubleBE(),
);

function fixed<T>(
  size: number,
  write: (bytes: Buffer, value: T) => void,
  read: (bytes: Buffer) => T,
): Serde<T> {
  return {
    serialize(value) {
      const bytes = Buffer.alloc(size);
      write(bytes, value);
      return bytes;
    },
    deserialize(bytes) {
      if (bytes.length === size) return read(bytes);
      throw new KafkaError('SERIALIZATION', `${bytes.length} bytes where ${size} are expected`);
    },
  };
}
