import { isUint8Array } from 'node:util/types';
import type { Int64 } from '../../../../base/int64.ts';
import type { CompressionName } from '../../../../wire/kafka/records/batch.ts';
import { KafkaError } from '../../common/kafka-error.ts';

/** A header value. Strings are encoded as UTF-8. */
export type HeaderValue = Uint8Array | string | null;

/** Headers as an ordered list, in which keys may repeat, or as an object. */
export type HeadersInput = readonly HeaderInput[] | Readonly<Record<string, HeaderValue>>;

export interface RecordHeaderBytes {
  readonly key: string;
  readonly value: Uint8Array | null;
}

/** The position and timestamp of a written record. */
export interface RecordMetadata {
  readonly topic: string;
  readonly partition: number;
  /**
   * -1 if the broker does not report it: with acks 0, or for a duplicate of a record that was already
   * written.
   */
  readonly offset: number;
  /**
   * Milliseconds since the epoch: the broker's time for a `LogAppendTime` topic, otherwise the record's own
   * timestamp.
   */
  readonly timestamp: number;
  /** Set only if `timestamp` is rounded (beyond 2^53). */
  readonly exactTimestamp?: bigint;
}

/** Receives the outcome of records. `slot` identifies the record within one call. */
export interface Receipt {
  acknowledged(slot: number, metadata: RecordMetadata): void;
  failed(slot: number, error: Error): void;
}

export interface RecordPlace {
  readonly topic: string;
  /** -1 lets the partitioner choose. */
  readonly partition: number;
  readonly timestamp: Int64;
  /** Default: the producer's codec. */
  readonly compression?: CompressionName | undefined;
  /**
   * On the first record of a group, the size of the group; otherwise 0. A group is consecutive records of a partition
   * that share a batch if they fit in one, and that do not fail because of another group's invalid record.
   */
  readonly groupBytes?: number | undefined;
}

const NO_HEADERS: readonly RecordHeaderBytes[] = [];
/** Maximum size of a record's length, attributes, timestamp, offset and inner length fields. */
const RECORD_OVERHEAD_BYTES = 5 + 1 + 10 + 5 + 5 + 5 + 5;
const HEADER_OVERHEAD_BYTES = 10;

/**
 * A record ready to be appended to a batch. A string value is encoded only then, so that it is copied once.
 */
export class PreparedRecord {
  readonly topic: string;
  /** -1 until one is chosen. */
  partition: number;
  readonly timestamp: Int64;
  /** undefined for the producer's codec. */
  readonly compression: CompressionName | undefined;
  readonly key: Uint8Array | null;
  readonly value: Uint8Array | string | null;
  readonly valueBytes: number;
  readonly headers: readonly RecordHeaderBytes[];
  /** An upper bound of its size in a batch. */
  readonly maxBytes: number;
  readonly groupBytes: number;
  readonly receipt: Receipt;
  readonly slot: number;

  constructor(
    where: RecordPlace,
    content: {
      readonly key: Uint8Array | null;
      readonly value: Uint8Array | string | null;
      readonly headers: HeadersInput | undefined;
    },
    receipt: Receipt,
    slot: number,
  ) {
    const { key, value } = content;
    this.topic = where.topic;
    this.partition = where.partition;
    this.timestamp = where.timestamp;
    this.compression = where.compression;
    this.groupBytes = where.groupBytes ?? 0;
    this.key = key;
    this.value = value;
    this.valueBytes =
      value === null ? 0 : typeof value === 'string' ? Buffer.byteLength(value, 'utf8') : value.length;
    this.headers = content.headers === undefined ? NO_HEADERS : headerBytes(content.headers);
    this.maxBytes = RECORD_OVERHEAD_BYTES + (key?.length ?? 0) + this.valueBytes + sizeOf(this.headers);
    this.receipt = receipt;
    this.slot = slot;
  }
}

export interface HeaderInput {
  readonly key: string;
  readonly value: HeaderValue;
}

/** Converts either form of headers to a list. */
export function headerList(headers: HeadersInput | undefined): readonly HeaderInput[] {
  if (headers === undefined) return [];
  if (Array.isArray(headers)) return headers as readonly HeaderInput[];
  return Object.entries(headers as Readonly<Record<string, HeaderValue>>).map(([key, value]) => ({
    key,
    value,
  }));
}

/** Throws a {@link KafkaError} of code SERIALIZATION. */
function headerBytes(headers: HeadersInput): readonly RecordHeaderBytes[] {
  const entries = Array.isArray(headers)
    ? (headers as readonly { readonly key: string; readonly value: HeaderValue }[])
    : Object.entries(headers as Readonly<Record<string, HeaderValue>>).map(([key, value]) => ({
        key,
        value,
      }));
  if (entries.length === 0) return NO_HEADERS;
  return entries.map(({ key, value }) => {
    if (typeof key !== 'string') {
      throw new KafkaError('SERIALIZATION', `a header's key is ${typeof key}: specify a string`);
    }
    if (value === null || isUint8Array(value)) return { key, value };
    if (typeof value === 'string') return { key, value: Buffer.from(value, 'utf8') };
    throw new KafkaError('SERIALIZATION', `header ${key} is ${typeof value}: use a string, bytes or null`);
  });
}

function sizeOf(headers: readonly RecordHeaderBytes[]): number {
  if (headers.length === 0) return 0;
  let bytes = 0;
  for (const { key, value } of headers) {
    bytes += HEADER_OVERHEAD_BYTES + Buffer.byteLength(key, 'utf8') + (value?.length ?? 0);
  }
  return bytes;
}
