// The records of a left or outer join that wait for a match, in the format of Kafka Streams:
//   key:   timestamp (8), 1 for left or 0 for right, the record's key
//   value: 1, count (4), then for each record: size (4), 1 for left or 0 for right, its value

import type { Serde, SerdeContext } from '../../../clients/kafka/common/serde.ts';
import { RESET_EFFECT, StreamsError } from '../../core/errors.ts';
import { NO_HEADERS } from '../../core/record.ts';
import {
  type ByteEntry,
  type ChangelogRecord,
  readOrSkip,
  type StateStore,
  type StoreContext,
  type StoreSpec,
} from '../../core/store.ts';
import { lossless } from '../../state/lossless-json.ts';
import type { StoreOptions } from '../../state/store-types.ts';

/** The records of one side with equal keys and timestamps. */
export interface Unmatched {
  readonly isLeft: boolean;
  readonly timestamp: number;
  readonly count: number;
  readonly bytes: ByteEntry;
}

/** `value` is the serde of the left values, and `otherValue` that of the right ones. */
interface UnmatchedOptions extends StoreOptions<unknown, unknown> {
  readonly otherValue: Serde<unknown>;
}

const SIDE_AT = 8;
const KEY_AT = 9;
const EMPTY_LIST = Buffer.from([1, 0, 0, 0, 0]);

const timeOf = (key: Buffer): number => Number(key.readBigInt64BE(0));

export class UnmatchedStore implements StateStore {
  readonly #options: UnmatchedOptions;
  readonly #context: StoreContext;
  readonly #keyPart: SerdeContext;
  readonly #valuePart: SerdeContext;
  /** The entries of each side, counted at first use. */
  #sizes: { left: number; right: number } | undefined;

  constructor(options: UnmatchedOptions, context: StoreContext) {
    this.#options = { ...options, value: lossless(options.value), otherValue: lossless(options.otherValue) };
    this.#context = context;
    this.#keyPart = { topic: context.topic, part: 'key' };
    this.#valuePart = { topic: context.topic, part: 'value' };
  }

  add(isLeft: boolean, key: unknown, value: unknown, timestamp: number): void {
    const storeKey = this.#storeKey(isLeft, key, timestamp);
    const added = this.#valueSerde(isLeft).serialize(value, this.#valuePart);
    const old = this.#context.bytes.get(storeKey) ?? EMPTY_LIST;
    const list = Buffer.allocUnsafe(old.length + 5 + added.length);
    list.set(old);
    list.writeInt32BE(old.readInt32BE(1) + 1, 1);
    list.writeInt32BE(added.length + 1, old.length);
    list[old.length + 4] = isLeft ? 1 : 0;
    list.set(added, old.length + 5);
    this.#write(storeKey, list, old === EMPTY_LIST ? 1 : 0);
  }

  delete(isLeft: boolean, key: unknown, timestamp: number): void {
    if (!this.has(isLeft)) return;
    const storeKey = this.#storeKey(isLeft, key, timestamp);
    if (this.#context.bytes.get(storeKey) !== undefined) this.#write(storeKey, null, -1);
  }

  /** Deletes an entry, and returns its readable records in the order of arrival. */
  take({ isLeft, timestamp, bytes }: Unmatched): { readonly key: unknown; readonly value: unknown }[] {
    const serde = this.#valueSerde(isLeft);
    const key = bytes.key.subarray(KEY_AT);
    const records = this.#split(bytes.value).flatMap(
      (value) =>
        readOrSkip(this.#context, { key, value, timestamp, headers: NO_HEADERS }, () => ({
          key: this.#options.key.deserialize(key, this.#keyPart),
          value: serde.deserialize(value, this.#valuePart),
        })) ?? [],
    );
    this.#write(bytes.key, null, -1);
    return records;
  }

  /** In the order of timestamp, right before left, then key. */
  *all(reverse = false): Generator<Unmatched> {
    for (const bytes of this.#context.bytes.range(undefined, undefined, reverse)) {
      const { key, value } = bytes;
      yield { isLeft: key[SIDE_AT] === 1, timestamp: timeOf(key), count: value.readInt32BE(1), bytes };
    }
  }

  oldestTime(): number | undefined {
    const [oldest] = this.all();
    return oldest?.timestamp;
  }

  newestTime(): number | undefined {
    const [newest] = this.all(true);
    return newest?.timestamp;
  }

  /** Whether any record of this side waits. */
  has(isLeft: boolean): boolean {
    if (this.#sizes === undefined) {
      this.#sizes = { left: 0, right: 0 };
      for (const entry of this.all()) this.#sizes[entry.isLeft ? 'left' : 'right']++;
    }
    return (isLeft ? this.#sizes.left : this.#sizes.right) > 0;
  }

  restore({ key, value }: ChangelogRecord): void {
    if (key.length < KEY_AT || key.readUInt8(SIDE_AT) > 1) throw this.#corrupt();
    if (value !== null) this.#split(value);
    this.#context.bytes.put(key, value);
    this.#sizes = undefined;
  }

  /** The store has no write cache. */
  flush(): void {}

  #write(key: Buffer, list: Buffer | null, sizeChange: number): void {
    this.#context.undo?.add(() => {
      this.#sizes = undefined;
    });
    this.#context.bytes.put(key, list);
    this.#context.log(key, list, this.#context.timestamp);
    if (this.#sizes !== undefined) this.#sizes[key[SIDE_AT] === 1 ? 'left' : 'right'] += sizeChange;
  }

  #storeKey(isLeft: boolean, key: unknown, timestamp: number): Buffer {
    const serialized = this.#options.key.serialize(key, this.#keyPart);
    const storeKey = Buffer.allocUnsafe(KEY_AT + serialized.length);
    storeKey.writeBigInt64BE(BigInt(timestamp));
    storeKey[SIDE_AT] = isLeft ? 1 : 0;
    storeKey.set(serialized, KEY_AT);
    return storeKey;
  }

  #split(list: Buffer): Buffer[] {
    if (list.length < EMPTY_LIST.length || list[0] !== 1) throw this.#corrupt();
    const values: Buffer[] = [];
    for (let at = EMPTY_LIST.length; at < list.length; ) {
      const size = at + 4 < list.length ? list.readInt32BE(at) : 0;
      if (size < 1 || at + 4 + size > list.length) throw this.#corrupt();
      values.push(list.subarray(at + 5, at + 4 + size));
      at += 4 + size;
    }
    if (values.length !== list.readInt32BE(1)) throw this.#corrupt();
    return values;
  }

  #valueSerde(isLeft: boolean): Serde<unknown> {
    return isLeft ? this.#options.value : this.#options.otherValue;
  }

  #corrupt(): StreamsError {
    return new StreamsError(
      'INVALID_STATE',
      `${this.#context.topic} has a record that no left or outer join wrote: rename the join's store to start it empty, or reset the application. ${RESET_EFFECT}`,
    );
  }
}

export function unmatchedStore(options: UnmatchedOptions): StoreSpec<UnmatchedStore> {
  const { name, logged = true, topicConfigs } = options;
  return {
    name,
    serdes: options,
    changelogConfigs: logged
      ? { 'cleanup.policy': 'compact', 'message.timestamp.type': 'CreateTime', ...topicConfigs }
      : undefined,
    open: (context) => new UnmatchedStore(options, context),
  };
}
