import { ByteReader } from '../../../base/byte-reader.ts';
import { ByteWriter } from '../../../base/byte-writer.ts';
import { writeInt64 } from '../../../base/int64.ts';
import { RESET_EFFECT, StreamsError } from '../../core/errors.ts';
import { type Header, NO_HEADERS, type SourcePosition, type StreamRecord } from '../../core/record.ts';
import { type ChangelogRecord, readOrSkip, type StateStore, type StoreContext } from '../../core/store.ts';
import { readTime, StoreCodec } from '../../state/store-codec.ts';
import type { StoreOptions } from '../../state/store-types.ts';

/** 1, key, with the value of the changelog. */
const BY_KEY = 1;
/** 2, buffer time (8), key, with an empty value. */
const BY_TIME = 2;
/** The number of entries, their size and the latest timestamp (8 bytes each). */
const TOTALS = Buffer.of(0);
const EMPTY = Buffer.alloc(0);
const VERSION: readonly Header[] = [{ key: 'v', value: Buffer.of(3) }];
/** An upper bound of the size of that header. */
const VERSION_BYTES = 12;
const SAME_AS_PRIOR = -2;
const NO_POSITION: SourcePosition = { topic: '', partition: -1, offset: -1 };

/** A key's latest update. */
export interface Update {
  readonly newValue: unknown;
  readonly oldValue: unknown;
}

interface Entry {
  readonly timestamp: number;
  readonly headers: readonly Header[];
  /** The value before the first buffered update. */
  readonly prior: Buffer | null;
  readonly value: Buffer | null;
  /** From when the wait is counted. Later updates of the key do not change it. */
  readonly time: number;
}

/** The updates that `suppress` holds back, in the order of their buffer times. The changelog is Java's version 3. */
export class SuppressBuffer implements StateStore {
  count = 0;
  /** The size of the keys and values in the changelog's format. */
  bytes = 0;
  latestTimestamp = -1;
  private readonly context: StoreContext;
  private readonly codec: StoreCodec<unknown, unknown>;
  /** No entry has an earlier buffer time. */
  earliest = 0;
  /** The keys to log, as Latin-1 strings. */
  private readonly dirty = new Set<string>();

  constructor(options: StoreOptions<unknown, unknown>, context: StoreContext) {
    this.context = context;
    this.codec = new StoreCodec(options, context);
    const totals = context.bytes.get(TOTALS);
    if (totals === undefined) return;
    this.count = readTime(totals, 0);
    this.bytes = readTime(totals, 8);
    this.latestTimestamp = readTime(totals, 16);
  }

  put(record: StreamRecord, { newValue, oldValue }: Update, time: number, position = NO_POSITION): void {
    const { codec } = this;
    const key = codec.keyBytes(record.key);
    const stored = this.context.bytes.get(byKey(key));
    const before = stored && decode(stored);
    const old = codec.valueBytes(oldValue);
    const prior = before === undefined ? old : before.prior;
    const writer = new ByteWriter();
    writer.int64(record.timestamp);
    writer.int64(position.offset);
    writeSized(writer, Buffer.from(position.topic));
    writer.int32(position.partition);
    writer.int32(record.headers.length);
    for (const header of record.headers) {
      writeSized(writer, Buffer.from(header.key));
      writeSized(writer, header.value);
    }
    writeSized(writer, prior);
    if (old !== null && prior?.equals(old)) writer.int32(SAME_AS_PRIOR);
    else writeSized(writer, old);
    writeSized(writer, codec.valueBytes(newValue));
    writer.int64(before?.time ?? time);
    const entry = writer.toBuffer();
    this.context.checkSize?.(key.length + entry.length + VERSION_BYTES);
    this.context.undo?.add(this.reverter());
    this.replace(key, stored, entry);
    this.dirty.add(key.toString('latin1'));
  }

  /** The value that was last emitted for a buffered key, or null. Undefined if the key is not buffered. */
  prior(key: unknown): { readonly value: unknown } | undefined {
    const stored = this.context.bytes.get(byKey(this.codec.keyBytes(key)));
    return stored && { value: this.deserialize(decode(stored).prior) };
  }

  /**
   * Removes the first entry if its buffer time is at most `limit`. Its `oldValue` is the prior value.
   * Returns null if the entry was unreadable and has been skipped.
   */
  shift(limit: number): StreamRecord<unknown, Update> | null | undefined {
    if (this.count === 0 || this.earliest > limit) return undefined;
    this.context.undo?.add(this.reverter());
    const { bytes } = this.context;
    const [first] = bytes.range(byTime(this.earliest, EMPTY), undefined);
    if (first === undefined) return undefined;
    this.earliest = readTime(first.key, 1);
    if (this.earliest > limit) return undefined;
    const key = first.key.subarray(9);
    const stored = bytes.get(byKey(key)) as Buffer;
    this.replace(key, stored, null);
    this.dirty.add(key.toString('latin1'));
    const { timestamp, headers, prior, value } = decode(stored);
    const read = (): StreamRecord<unknown, Update> => {
      const update = { newValue: this.deserialize(value), oldValue: this.deserialize(prior) };
      return { key: this.codec.key(key), value: update, timestamp, headers };
    };
    return readOrSkip(this.context, { key, value, timestamp, headers }, read) ?? null;
  }

  restore({ key, value, headers }: ChangelogRecord): void {
    if (value !== null) {
      const version = headers.findLast((header) => header.key === 'v')?.value?.[0];
      if (version !== 3) {
        throw new StreamsError(
          'INVALID_STATE',
          `the record is not from a suppress buffer in the format of Kafka Streams 2.6 and later: rename the operator, which loses its buffered results, or reset the application. ${RESET_EFFECT}`,
        );
      }
      // A malformed record must fail the restore, not a later eviction.
      decode(value);
    }
    this.replace(key, this.context.bytes.get(byKey(key)), value);
    this.storeTotals();
  }

  flush(): void {
    if (this.dirty.size === 0) return;
    const { context } = this;
    for (const id of this.dirty) {
      const key = Buffer.from(id, 'latin1');
      const stored = context.bytes.get(byKey(key));
      context.log(key, stored ?? null, undefined, stored === undefined ? NO_HEADERS : VERSION);
    }
    this.dirty.clear();
    this.storeTotals();
  }

  /** Keys stay dirty, which only logs their unchanged entries again. */
  private reverter(): () => void {
    const { count, bytes, latestTimestamp, earliest } = this;
    return () => Object.assign(this, { count, bytes, latestTimestamp, earliest });
  }

  private replace(key: Buffer, old: Buffer | undefined, value: Buffer | null): void {
    const { bytes } = this.context;
    const oldTime = old && readTime(old, old.length - 8);
    const time = value === null ? undefined : readTime(value, value.length - 8);
    if (time !== oldTime) {
      if (oldTime !== undefined) bytes.put(byTime(oldTime, key), null);
      if (time !== undefined) bytes.put(byTime(time, key), EMPTY);
    }
    bytes.put(byKey(key), value);
    if (old !== undefined) {
      this.count--;
      this.bytes -= key.length + old.length;
    }
    if (value === null || time === undefined) return;
    this.count++;
    this.bytes += key.length + value.length;
    this.earliest = Math.min(this.earliest, time);
    this.latestTimestamp = Math.max(this.latestTimestamp, readTime(value, 0));
  }

  private storeTotals(): void {
    const totals = Buffer.allocUnsafe(24);
    writeInt64(totals, 0, this.count);
    writeInt64(totals, 8, this.bytes);
    writeInt64(totals, 16, this.latestTimestamp);
    this.context.bytes.put(TOTALS, totals);
  }

  private deserialize(bytes: Buffer | null): unknown {
    return bytes === null ? null : this.codec.value(bytes);
  }
}

function byKey(key: Buffer): Buffer {
  const bytes = Buffer.allocUnsafe(1 + key.length);
  bytes[0] = BY_KEY;
  bytes.set(key, 1);
  return bytes;
}

function byTime(time: number, key: Buffer): Buffer {
  const bytes = Buffer.allocUnsafe(9 + key.length);
  bytes[0] = BY_TIME;
  writeInt64(bytes, 1, time);
  bytes.set(key, 9);
  return bytes;
}

function writeSized(writer: ByteWriter, bytes: Buffer | null): void {
  writer.int32(bytes === null ? -1 : bytes.length);
  if (bytes !== null) writer.bytes(bytes);
}

function readSized(reader: ByteReader): Buffer | null {
  const length = reader.int32();
  return length < 0 ? null : reader.bytes(length);
}

function decode(stored: Buffer): Entry {
  const reader = new ByteReader(stored);
  const timestamp = reader.int64();
  // The offset, topic and partition of the input record.
  reader.skip(8);
  readSized(reader);
  reader.skip(4);
  const headers: Header[] = [];
  for (let left = reader.int32(); left > 0; left--)
    headers.push({ key: reader.utf8(reader.int32()), value: readSized(reader) });
  const prior = readSized(reader);
  // The old value of the latest update.
  readSized(reader);
  return { timestamp, headers, prior, value: readSized(reader), time: reader.int64() };
}
