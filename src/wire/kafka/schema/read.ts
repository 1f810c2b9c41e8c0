import type { ByteReader } from '../../../base/byte-reader.ts';
import type { Int64 } from '../../../base/int64.ts';
import { MalformedError } from '../../../base/malformed-error.ts';
import { ownCopy } from '../../../base/own-bytes.ts';
import { defaultOf, ZERO_UUID } from './defaults.ts';
import {
  type ArrayType,
  type Field,
  type FieldType,
  type ScalarType,
  type StructType,
  type UnknownTag,
  unknownTags,
} from './field.ts';
import { type FieldState, fieldState, type Place } from './place.ts';
import { type FieldRead, type Read, type ReadTags, readerOfFields } from './struct-code.ts';

/** Kafka refuses longer strings in every encoding. */
const MAX_STRING_BYTES = 0x7fff;
const MAX_REMEMBERED_BYTES = 128;
const UUID_BYTES = 16;
/** Longer arrays grow as they are read, so that a false count allocates little. */
const MAX_PREALLOCATED_ELEMENTS = 1024;

interface Struct {
  [name: string]: unknown;
  [unknownTags]?: UnknownTag[];
}

/** Compiles the reader of a struct in one version. */
export function structReader(type: StructType, place: Place): Read {
  const fields: FieldRead[] = [];
  const tagged = new Map<number, FieldRead>();
  for (const [name, field] of Object.entries(type.fields)) {
    const state = fieldState(name, field, place);
    const { shared, make = () => shared } = defaultOf(field);
    fields.push({ name, read: state.present && state.tag === undefined ? fieldReader(field, state) : make });
    if (state.present && state.tag !== undefined) {
      tagged.set(state.tag, { name, read: fieldReader(field, state) });
    }
  }
  return readerOfFields(fields, place.flexible ? tagReader(tagged, place) : undefined);
}

/** Reads the tagged fields at the end of a flexible struct; tags must ascend (KIP-482). */
function tagReader(tagged: ReadonlyMap<number, FieldRead>, place: Place): ReadTags {
  return (reader, value: Struct, count) => {
    let last = -1;
    for (let i = 0; i < count; i++) {
      const tag = reader.uvarint();
      if (tag <= last)
        throw new MalformedError(
          `${place.path}: tag ${tag} follows tag ${last}, but tags must be in ascending order`,
        );
      last = tag;
      const size = reader.uvarint();
      const known = tagged.get(tag);
      if (known === undefined) {
        const data = Buffer.from(reader.bytes(size));
        const unknown = value[unknownTags];
        if (unknown === undefined) value[unknownTags] = [{ tag, data }];
        else unknown.push({ tag, data });
        continue;
      }
      reader.checkCount(size);
      const end = reader.offset + size;
      value[known.name] = known.read(reader);
      if (reader.offset !== end) {
        throw new MalformedError(
          `${place.path} ${known.name}: the field declares ${size} bytes, but ends at position ${reader.offset}`,
        );
      }
    }
  };
}

function fieldReader(field: Field, state: FieldState): Read {
  const { type } = field;
  const { nullable, place } = state;
  if (typeof type === 'string') return scalarReader(type, nullable, place);
  if (type.kind === 'array') return arrayReader(type, nullable, place);
  const read = structReader(type, place);
  return nullable ? nullableStructReader(read, state) : read;
}

/**
 * A nullable struct has a marker byte: 1 if present; for null, -1 in an untagged field and 0 in a tagged one.
 */
function nullableStructReader(read: Read, { tag, place }: FieldState): Read {
  const isNull = tag === undefined ? (marker: number) => marker < 0 : (marker: number) => marker === 0;
  return (reader) => {
    const marker = reader.int8();
    if (marker === 1) return read(reader);
    if (isNull(marker)) return null;
    throw new MalformedError(`${place.path}: ${marker} marks neither a struct nor null`);
  };
}

function scalarReader(type: ScalarType, nullable: boolean, place: Place): Read {
  switch (type) {
    case 'int8':
      return (reader) => reader.int8();
    case 'int16':
      return (reader) => reader.int16();
    case 'uint16':
      return (reader) => reader.uint16();
    case 'int32':
      return (reader) => reader.int32();
    case 'uint32':
      return (reader) => reader.uint32();
    case 'int64':
      return place.wide ? exactInt64 : countInt64;
    case 'exactInt64':
      return exactInt64;
    case 'bigint64':
      return (reader) => reader.bigint64();
    case 'float64':
      return (reader) => reader.float64();
    case 'bool':
      return (reader) => reader.int8() !== 0;
    case 'uuid':
      return uuidReader();
    case 'string':
      return stringReader(nullable, place);
    case 'bytes':
      // Groups and clients keep these values: member metadata, assignments and tokens.
      return sized(nullable, place, (reader, length) => ownCopy(reader.bytes(length)));
    case 'records':
      return sized(nullable, place, (reader, length) => reader.bytes(length));
  }
}

function exactInt64(reader: ByteReader): Int64 {
  return reader.exactInt64();
}

function countInt64(reader: ByteReader): number {
  const value = reader.exactInt64();
  if (typeof value === 'number') return value;
  return value < 0 ? Number.MIN_SAFE_INTEGER : Number.MAX_SAFE_INTEGER;
}

function stringReader(nullable: boolean, place: Place): Read {
  const { flexible } = place;
  // Client ids and topic names repeat, so cache the last string to avoid decoding and hashing it again.
  let last = '';
  return (reader) => {
    const length = flexible ? reader.uvarint() - 1 : reader.int16();
    if (length > MAX_STRING_BYTES)
      throw new MalformedError(`${place.path}: a string of ${length} bytes is too long`);
    if (length < 0) return nullOf(length, nullable, place);
    if (length === last.length && reader.skipAscii(last)) return last;
    const text = reader.utf8(length);
    if (length <= MAX_REMEMBERED_BYTES) last = text;
    return text;
  };
}

/** Caches the last value, as {@link stringReader} does. */
function uuidReader(): Read {
  const lastBytes = Buffer.alloc(UUID_BYTES);
  let last = ZERO_UUID;
  return (reader) => {
    const { buffer, offset } = reader;
    reader.skip(UUID_BYTES);
    let isSame = true;
    for (let at = 0; at < UUID_BYTES; at++) {
      const byte = buffer[offset + at] ?? 0;
      if (byte !== lastBytes[at]) isSame = false;
      lastBytes[at] = byte;
    }
    if (!isSame) last = lastBytes.toString('base64url');
    return last;
  };
}

function sized(nullable: boolean, place: Place, read: (reader: ByteReader, length: number) => Buffer): Read {
  const { flexible } = place;
  return (reader) => {
    const length = flexible ? reader.uvarint() - 1 : reader.int32();
    return length < 0 ? nullOf(length, nullable, place) : read(reader, length);
  };
}

function arrayReader(type: ArrayType, nullable: boolean, place: Place): Read {
  const { flexible } = place;
  const read =
    typeof type.of === 'string' ? scalarReader(type.of, false, place) : structReader(type.of, place);
  const elementBytes = Math.max(1, minBytes(type.of, place));
  return (reader) => {
    const count = flexible ? reader.uvarint() - 1 : reader.int32();
    if (count < 0) return nullOf(count, nullable, place);
    reader.checkCount(count, elementBytes);
    const values = new Array<unknown>(Math.min(count, MAX_PREALLOCATED_ELEMENTS));
    for (let i = 0; i < count; i++) values[i] = read(reader);
    return values;
  };
}

/** Handles a negative length or count. */
function nullOf(length: number, nullable: boolean, place: Place): null {
  if (length !== -1) throw new MalformedError(`${place.path}: negative length ${length}`);
  if (!nullable) throw new MalformedError(`${place.path} must not be null`);
  return null;
}

const fixedBytes: Readonly<Record<ScalarType, number>> = {
  int8: 1,
  int16: 2,
  uint16: 2,
  int32: 4,
  uint32: 4,
  int64: 8,
  exactInt64: 8,
  bigint64: 8,
  float64: 8,
  bool: 1,
  uuid: 16,
  string: 2,
  bytes: 4,
  records: 4,
};

/** Smallest encoding of a value, so that a hostile count is refused before anything is read. */
function minBytes(type: FieldType, place: Place): number {
  if (typeof type === 'string') {
    const prefixed = type === 'string' || type === 'bytes' || type === 'records';
    return prefixed && place.flexible ? 1 : fixedBytes[type];
  }
  if (type.kind === 'array') return place.flexible ? 1 : 4;
  let sum = place.flexible ? 1 : 0;
  for (const [name, field] of Object.entries(type.fields)) {
    const state = fieldState(name, field, place);
    if (!state.present || state.tag !== undefined) continue;
    const nullableStruct = state.nullable && typeof field.type === 'object' && field.type.kind === 'struct';
    sum += nullableStruct ? 1 : minBytes(field.type, state.place);
  }
  return sum;
}
