import type { ByteReader } from '../../../base/byte-reader.ts';
import type { ByteWriter } from '../../../base/byte-writer.ts';
import type { Int64 } from '../../../base/int64.ts';
import { MalformedError } from '../../../base/malformed-error.ts';
import { InvalidRecordError } from './errors.ts';

export interface RecordHeader {
  key: string;
  value: Buffer | null;
}

/** A record read from a batch. Key, value and header values are slices of the uncompressed batch. */
export interface LogRecord {
  /** The absolute offset. */
  offset: number;
  /** Milliseconds since the epoch; -1 in magic 0. The append time if the batch uses LogAppendTime. */
  timestamp: Int64;
  key: Buffer | null;
  value: Buffer | null;
  headers: readonly RecordHeader[];
  /** The producer's sequence number, -1 without an idempotent producer. */
  sequence: number;
}

/** One record to be written. */
export interface RecordDraft {
  timestamp: Int64;
  key: Uint8Array | null;
  value: Uint8Array | null;
  headers?: readonly HeaderDraft[];
}

interface HeaderDraft {
  key: string;
  value: Uint8Array | null;
}

const NO_HEADERS: readonly RecordHeader[] = [];
const HEADER_MIN_BYTES = 2;

/** A magic 2 record as encoded, with offset and timestamp relative to its batch. */
export interface RelativeRecord {
  timestampDelta: Int64;
  offsetDelta: number;
  key: Buffer | null;
  value: Buffer | null;
  headers: readonly RecordHeader[];
}

/** Reads one magic 2 record. Throws {@link InvalidRecordError}. */
export function readRecord(reader: ByteReader): RelativeRecord {
  try {
    const length = reader.varint();
    if (length < 0 || length > reader.remaining) {
      throw new InvalidRecordError(
        `invalid record length ${length}: ${reader.remaining} bytes are left in the batch`,
      );
    }
    const end = reader.offset + length;
    reader.skip(1); // Attributes: no bit has a meaning yet.
    const timestampDelta = reader.varlong();
    const offsetDelta = reader.varint();
    const key = readNullable(reader);
    const value = readNullable(reader);
    const headers = readHeaders(reader);
    if (reader.offset !== end) {
      throw new InvalidRecordError(
        `a record declares ${length} bytes and has ${length + reader.offset - end}`,
      );
    }
    return { timestampDelta, offsetDelta, key, value, headers };
  } catch (error) {
    if (error instanceof InvalidRecordError || !(error instanceof MalformedError)) throw error;
    throw new InvalidRecordError(error.message, { cause: error });
  }
}

/** Reads bytes with a varint length prefix. Any negative length means null, as in the Java client. */
export function readNullable(reader: ByteReader): Buffer | null {
  const length = reader.varint();
  return length < 0 ? null : reader.bytes(length);
}

/** Reads a record's headers: a count, followed by that many key-value pairs. */
export function readHeaders(reader: ByteReader): readonly RecordHeader[] {
  const count = reader.varint();
  if (count === 0) return NO_HEADERS;
  reader.checkCount(count, HEADER_MIN_BYTES);
  const headers: RecordHeader[] = [];
  for (let index = 0; index < count; index++) {
    const length = reader.varint();
    if (length < 0) throw new InvalidRecordError('a record header has no key');
    headers.push({ key: reader.utf8(length), value: readNullable(reader) });
  }
  return headers;
}

/** Writes one magic 2 record. */
export function writeRecord(
  writer: ByteWriter,
  timestampDelta: Int64,
  offsetDelta: number,
  draft: RecordDraft,
): void {
  const headers = draft.headers ?? NO_HEADERS;
  writer.varint(bodySize(timestampDelta, offsetDelta, draft));
  writer.int8(0);
  writer.varlong(timestampDelta);
  writer.varint(offsetDelta);
  writeNullable(writer, draft.key);
  writeNullable(writer, draft.value);
  writer.varint(headers.length);
  for (const header of headers) writeHeader(writer, header);
}

/** Like {@link writeRecord}, with an already encoded key, value and headers. */
export function writeRecordContent(
  writer: ByteWriter,
  timestampDelta: Int64,
  offsetDelta: number,
  content: Uint8Array,
): void {
  writer.varint(1 + varlongSize(timestampDelta) + varlongSize(offsetDelta) + content.length);
  writer.int8(0);
  writer.varlong(timestampDelta);
  writer.varint(offsetDelta);
  writer.bytes(content);
}

/** Like {@link writeRecord}, for a record with at most one header. Empties the writers of its key and value. */
export function writeRecordFrom(
  writer: ByteWriter,
  timestampDelta: Int64,
  offsetDelta: number,
  key: ByteWriter,
  value: ByteWriter | null,
  header?: RecordHeader,
): void {
  const contentBytes =
    nullableSize(key) + nullableSize(value) + 1 + (header === undefined ? 0 : headerSize(header));
  writer.varint(1 + varlongSize(timestampDelta) + varlongSize(offsetDelta) + contentBytes);
  writer.int8(0);
  writer.varlong(timestampDelta);
  writer.varint(offsetDelta);
  writer.varint(key.length);
  key.moveTo(writer);
  writer.varint(value?.length ?? -1);
  value?.moveTo(writer);
  writer.varint(header === undefined ? 0 : 1);
  if (header !== undefined) writeHeader(writer, header);
}

function writeHeader(writer: ByteWriter, { key, value }: HeaderDraft): void {
  writer.varint(Buffer.byteLength(key, 'utf8'));
  writer.utf8(key);
  writeNullable(writer, value);
}

function writeNullable(writer: ByteWriter, bytes: Uint8Array | null): void {
  if (bytes === null) {
    writer.varint(-1);
    return;
  }
  writer.varint(bytes.length);
  writer.bytes(bytes);
}

/** Bytes of a record after its length field. */
function bodySize(timestampDelta: Int64, offsetDelta: number, draft: RecordDraft): number {
  const headers = draft.headers ?? NO_HEADERS;
  let size = 1 + varlongSize(timestampDelta) + varlongSize(offsetDelta);
  size += nullableSize(draft.key) + nullableSize(draft.value) + varlongSize(headers.length);
  for (const header of headers) size += headerSize(header);
  return size;
}

function headerSize({ key, value }: HeaderDraft): number {
  const keyBytes = Buffer.byteLength(key, 'utf8');
  return varlongSize(keyBytes) + keyBytes + nullableSize(value);
}

function nullableSize(bytes: Uint8Array | ByteWriter | null): number {
  return bytes === null ? 1 : varlongSize(bytes.length) + bytes.length;
}

/** Bytes of a number as zig-zag varint. */
export function varlongSize(value: Int64): number {
  if (typeof value === 'bigint') return bigintSize(value);
  let rest = value >= 0 ? value * 2 : -value * 2 - 1;
  let size = 1;
  while (rest >= 0x80) {
    rest = Math.floor(rest / 0x80);
    size++;
  }
  return size;
}

/** Beyond 2^53 a varint has 8 bytes at least, each of 7 bits. */
function bigintSize(value: bigint): number {
  const bits = ((value < 0n ? ~value : value) << 1n).toString(2).length;
  return Math.ceil(bits / 7);
}
