import { isUint8Array } from 'node:util/types';
import { ByteReader } from '../../base/byte-reader.ts';
import { ByteWriter } from '../../base/byte-writer.ts';
import { SchemaRegistryError } from '../../formats/common/registry-error.ts';

/** The magic byte 0 and a four-byte schema id. */
const HEAD_BYTES = 5;
/** The magic byte 1 and a 16-byte GUID. */
const GUID_HEAD_BYTES = 17;
const ID_HEADERS = { key: '__key_schema_id', value: '__value_schema_id' } as const;

type Part = keyof typeof ID_HEADERS;
type Header<V> = { readonly key: string; readonly value: V };

/** The numeric id of a schema, or its GUID. */
export type IdOrGuid = number | string;

export const choiceOf = (
  id: IdOrGuid,
  subject?: string,
): { id: number; subject: string | undefined } | { guid: string; context: string | undefined } =>
  typeof id === 'number' ? { id, subject } : { guid: id, context: subject };

const bufferOf = (bytes: Uint8Array): Buffer =>
  Buffer.isBuffer(bytes) ? bytes : Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);

/** The value of the header that identifies the schema of a key or value. Of several, the last one counts. */
export function idHeaderOf(
  headers: readonly Header<Buffer | null>[] | undefined,
  part: Part,
): Buffer | undefined {
  if (headers === undefined || headers.length === 0) return undefined;
  return headers.findLast(({ key }) => key === ID_HEADERS[part])?.value ?? undefined;
}

/**
 * Replaces that header, or removes it if `value` is undefined. Readers prefer a header to the prefix, so one
 * that was copied from another record would make them use the wrong schema.
 */
export function setIdHeader(headers: Header<unknown>[], part: Part, value: Buffer | undefined): void {
  const key = ID_HEADERS[part];
  for (let at = headers.length - 1; at >= 0; at--) if (headers[at]?.key === key) headers.splice(at, 1);
  if (value !== undefined) headers.push({ key, value });
}

/** Returns the schema id of a key or value, or undefined if it is not in Confluent's wire format. */
export function schemaIdOf(bytes: Uint8Array | null | undefined): number | undefined {
  if (!isUint8Array(bytes) || bytes.length < HEAD_BYTES || bytes[0] !== 0) return undefined;
  let id = 0;
  for (let at = 1; at < HEAD_BYTES; at++) id = (id << 8) | (bytes[at] ?? 0);
  return id < 0 ? undefined : id;
}

/**
 * Any binary value may start with a zero byte. Registries count from 1, so a prefix with id 0 or a very large id is
 * most likely other data, such as a 64-bit integer.
 */
export const isLikelyId = (id: IdOrGuid): boolean => typeof id === 'string' || (id > 0 && id < 2 ** 20);

/** The schema that a header identifies, or else the prefix. Throws if that is not in the wire format. */
export function idNamedBy(bytes: Uint8Array, idHeader?: Uint8Array): IdOrGuid {
  if (isUint8Array(idHeader) && idHeader[0] === 1 && idHeader.length >= GUID_HEAD_BYTES)
    return bufferOf(idHeader)
      .toString('hex', 1, GUID_HEAD_BYTES)
      .replace(/(.{8})(.{4})(.{4})(.{4})/, '$1-$2-$3-$4-');
  const id = schemaIdOf(idHeader ?? bytes);
  if (id !== undefined) return id;
  throw new SchemaRegistryError(
    'INVALID_RECORD',
    idHeader === undefined
      ? 'the record does not start with magic byte 0 and a schema id'
      : 'the schema id header has neither magic byte 1 and a GUID nor magic byte 0 and an id',
  );
}

export function readerBehindHead(bytes: Uint8Array): ByteReader {
  return new ByteReader(bufferOf(bytes), HEAD_BYTES);
}

/** The end of the Protobuf message indexes that start at `offset`. */
function endOfIndexes(bytes: Buffer, offset: number): number {
  const reader = new ByteReader(bytes, offset);
  for (let left = reader.varint(); left > 0; left--) reader.varint();
  return reader.offset;
}

/** Reads a key or value whose id is in a header. The header also has the message indexes of Protobuf. */
export function readerWithHeader(bytes: Uint8Array, idHeader: Uint8Array, hasIndexes: boolean): ByteReader {
  if (!hasIndexes) return new ByteReader(bufferOf(bytes), 0);
  const start = idHeader[0] === 1 ? GUID_HEAD_BYTES : HEAD_BYTES;
  const indexes = idHeader.subarray(start, endOfIndexes(bufferOf(idHeader), start));
  return new ByteReader(Buffer.concat([indexes, bytes]), 0);
}

/** Splits encoded bytes into a header and the bare data. Without a GUID, the header has the numeric id. */
export function splitRecord(
  bytes: Buffer,
  guid: string | undefined,
  hasIndexes: boolean,
): { idHeader: Buffer; data: Buffer } {
  const end = hasIndexes ? endOfIndexes(bytes, HEAD_BYTES) : HEAD_BYTES;
  const head =
    guid === undefined ? bytes.subarray(0, HEAD_BYTES) : Buffer.from(`01${guid.replaceAll('-', '')}`, 'hex');
  return { idHeader: Buffer.concat([head, bytes.subarray(HEAD_BYTES, end)]), data: bytes.subarray(end) };
}

const INITIAL_BYTES = 4000;
/** A writer that has grown for a larger record is not reused. */
const MAX_REUSED_BYTES = 64 * 1024;
/** Undefined while it is in use, because a getter of the value may encode another value. */
let spare: ByteWriter | undefined;

export function writerBehindHead(id: number): ByteWriter {
  const writer = spare ?? new ByteWriter(INITIAL_BYTES);
  spare = undefined;
  writer.uint8(0);
  writer.int32(id);
  return writer;
}

/** Returns the record in a writer from {@link writerBehindHead}, which must not be used afterwards. */
export function finishRecord(writer: ByteWriter): Buffer {
  if (writer.length > MAX_REUSED_BYTES) return writer.toBuffer();
  spare = writer;
  return writer.drain();
}
