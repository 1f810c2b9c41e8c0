import { readInt64, writeInt64 } from '../../base/int64.ts';
import {
  float64Serde,
  int64Serde,
  jsonOptionsOf,
  type Serde,
  type SerdeContext,
  stringSerde,
} from '../../clients/kafka/common/serde.ts';
import { RESET_EFFECT, StreamsError } from '../core/errors.ts';
import type { StoreContext } from '../core/store.ts';
import { isJson, lossless, losslessParser } from './lossless-json.ts';
import type { KeyRange, StoreOptions, Timestamped } from './store-types.ts';

const ASCII = /^[\0-\x7f]*$/;
const ZERO = Buffer.alloc(1);
const INSTANCE_WARNING =
  'jsonSerde stores an instance of a class as plain JSON: rebuild it in the check function, or use another serde';
const KEY_WARNING =
  'jsonSerde stores a key that is not plain JSON in another form: use a string, or another serde';

export function asBuffer(bytes: Uint8Array): Buffer {
  return Buffer.isBuffer(bytes) ? bytes : Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
}

/** The lowest key that is greater than `key`. */
export function successor(key: Buffer): Buffer {
  return Buffer.concat([key, ZERO]);
}

export function readTime(bytes: Buffer, at: number): number {
  return Number(readInt64(bytes, at));
}

/** `key`, then two numbers of 8 bytes and `size` bytes: the changelog key of a window or a session. */
export function withTimes(key: Buffer, first: number, second: number, size: 0 | 4 | 8): Buffer {
  const bytes = Buffer.allocUnsafe(key.length + 8 + size);
  bytes.set(key);
  writeInt64(bytes, key.length, first);
  if (size === 4) bytes.writeInt32BE(second, key.length + 8);
  else if (size === 8) writeInt64(bytes, key.length + 8, second);
  return bytes;
}

/** The stored form of a value: its timestamp, then its bytes. */
export function stamp(value: Buffer, timestamp: number): Buffer {
  const bytes = Buffer.allocUnsafe(8 + value.length);
  writeInt64(bytes, 0, timestamp);
  bytes.set(value, 8);
  return bytes;
}

export function checkTime(store: string, what: string, ms: number): void {
  if (Number.isSafeInteger(ms) && ms >= 0) return;
  const message = `store ${store}: ${what} must be a whole number of milliseconds, 0 or more, but is ${ms}`;
  throw new StreamsError('INVALID_ARGUMENT', message);
}

/** Applies a store's serdes. */
export class StoreCodec<K, V> {
  readonly #name: string;
  readonly #key: Serde<K>;
  readonly #value: Serde<V>;
  readonly #keyContext: SerdeContext;
  readonly #valueContext: SerdeContext;
  /** Defined if the values are text. */
  readonly #parse: ((text: string) => V) | undefined;
  readonly #hasJsonKeys: boolean;
  readonly #warn: StoreContext['warn'];
  #lastKey: K | undefined;
  #lastId = '';

  constructor(options: StoreOptions<K, V>, { topic, warn }: Pick<StoreContext, 'topic' | 'warn'>) {
    this.#name = options.name;
    this.#key = options.key;
    this.#value = lossless(options.value, (className) =>
      warn?.(INSTANCE_WARNING, { store: options.name, className }),
    );
    this.#parse =
      options.value === (stringSerde as unknown) ? (text) => text as V : losslessParser(options.value);
    const keyOptions = jsonOptionsOf(options.key);
    this.#hasJsonKeys = keyOptions !== undefined && !keyOptions.bigints;
    this.#warn = warn;
    this.#keyContext = { topic, part: 'key' };
    this.#valueContext = { topic, part: 'value' };
  }

  keyBytes(key: K): Buffer {
    if (key === null || key === undefined)
      throw new StreamsError('INVALID_ARGUMENT', `store ${this.#name}: a key cannot be ${key}`);
    if (this.#hasJsonKeys && !isJson(key)) this.#warn?.(KEY_WARNING, { store: this.#name });
    return asBuffer(this.#key.serialize(key, this.#keyContext));
  }

  /** The key's bytes as a Latin-1 string. An aggregation asks twice in a row, to read and to write. */
  keyId(key: K): string {
    if (key === this.#lastKey && key !== undefined) return this.#lastId;
    const isOwnId = typeof key === 'string' && this.#key === (stringSerde as unknown) && ASCII.test(key);
    this.#lastId = isOwnId ? key : this.keyBytes(key).toString('latin1');
    // An object can change, and 0 equals -0.
    this.#lastKey = typeof key === 'object' || key === 0 ? undefined : key;
    return this.#lastId;
  }

  /** The bounds for {@link ByteStore.range}. */
  bounds({ from, to }: KeyRange<K>): [Buffer | undefined, Buffer | undefined] {
    return [
      from === undefined ? undefined : this.keyBytes(from),
      to === undefined ? undefined : successor(this.keyBytes(to)),
    ];
  }

  /** Whether the value is a number that the serde writes in 8 bytes, without an error or a loss. */
  isExactNumber(value: V | null): value is V {
    const serde: unknown = this.#value;
    if (typeof value === 'bigint') return serde === int64Serde && BigInt.asIntN(64, value) === value;
    return typeof value === 'number' && serde === float64Serde;
  }

  valueBytes(value: V | null): Buffer | null {
    if (value === null || value === undefined) return null;
    const bytes = this.#value.serialize(value, this.#valueContext);
    // The caller may change its own bytes while they wait in the cache.
    return bytes === (value as unknown) ? Buffer.from(bytes) : asBuffer(bytes);
  }

  key(bytes: Buffer): K {
    return this.#key.deserialize(bytes, this.#keyContext);
  }

  value(bytes: Buffer): V {
    const value = this.#value.deserialize(bytes, this.#valueContext);
    return value === (bytes as unknown) ? (Buffer.from(bytes) as V) : value;
  }

  /** Reads the result of {@link stamp}. */
  timestamped(stored: Buffer): Timestamped<V> {
    // Creating a view costs as much as decoding a short string.
    const value =
      this.#parse !== undefined
        ? this.#parse(stored.toString('utf8', 8))
        : this.#value.deserialize(stored.subarray(8), this.#valueContext);
    return { value, timestamp: readTime(stored, 0) };
  }

  /** The length of the inner key in a changelog key that ends with `suffix` bytes of times. */
  innerLength(changelogKey: Buffer, suffix: number): number {
    if (changelogKey.length >= suffix) return changelogKey.length - suffix;
    const message = `the changelog ${this.#keyContext.topic} has a key of ${changelogKey.length} bytes, so it was written by another kind of store; undo the change, rename the store to start it empty, or reset the application. ${RESET_EFFECT}`;
    throw new StreamsError('INVALID_STATE', message);
  }
}
