import { assert } from '../../../base/assert.ts';
import { ByteWriter, type LateBytes } from '../../../base/byte-writer.ts';
import { shortened } from '../../../base/text.ts';
import { type DefaultValue, defaultOf, isDefault } from './defaults.ts';
import {
  type ArrayType,
  type Field,
  type ScalarType,
  type StructType,
  type UnknownTag,
  unknownTags,
} from './field.ts';
import { type FieldState, fieldState, type Place } from './place.ts';
import { reusingWriter } from './reused-encoding.ts';
import { type FieldWrite, type Write, writerOfFields } from './struct-code.ts';
import { UnencodableError } from './unencodable-error.ts';
import { UnsupportedVersionError } from './unsupported-version-error.ts';

const MAX_STRING_BYTES = 0x7fff;
/** Length to which an oversized error message is shortened. */
const MESSAGE_CHARACTERS = 1000;
const MAX_INT32 = 0x7fff_ffff;

type Struct = Readonly<Record<string | symbol, unknown>>;

/** An untagged field. */
interface Slot {
  readonly name: string;
  readonly field: Field;
  /** Whether the field has no default, so that a draft must set it. */
  readonly required: boolean;
  readonly default: DefaultValue;
  readonly path: string;
  readonly write: Write;
}

/**
 * Compiles the writer of a struct in one version. `since` is the version range of the field that holds the
 * struct: fields with the same range are present whenever the struct is.
 */
export function structWriter(type: StructType, since: string, place: Place): Write {
  const slots: Slot[] = [];
  const tagged: (Slot & { readonly tag: number })[] = [];
  const absent: Slot[] = [];
  for (const [name, field] of Object.entries(type.fields)) {
    const state = fieldState(name, field, place);
    const slot = slotOf(name, field, state, since);
    if (!state.present) {
      if (!field.options.ignorable) absent.push(slot);
    } else if (state.tag === undefined) slots.push(slot);
    else tagged.push({ ...slot, tag: state.tag });
  }
  tagged.sort((a, b) => a.tag - b.tag);
  return writerOfFields({
    refuse: () => assert(false, `${place.path} is not a struct`),
    fields: [...absent.map(refusalOf), ...slots.map(writeOf)],
    flexible: place.flexible,
    taggedNames: tagged.map(({ name }) => name),
    writeTags: place.flexible ? tagWriter(tagged, place) : refuseTags(tagged, place),
  });
}

function slotOf(name: string, field: Field, state: FieldState, since: string): Slot {
  const always = field.versions === '0+' || field.versions === since;
  const required = always && field.options.default === undefined && field.options.tag === undefined;
  const write: Write = state.present
    ? fieldWriter(field, state)
    : () => assert(false, `${state.place.path} is absent`);
  return { name, field, required, default: defaultOf(field), path: state.place.path, write };
}

function writeOf({ name, write, required, path, default: { shared, make } }: Slot): FieldWrite {
  const writeMissing = (writer: ByteWriter): void => {
    if (required) throw new UnencodableError(path, 'no value was provided');
    write(writer, make === undefined ? shared : make());
  };
  return { name, write, writeMissing };
}

/** For a field that this version lacks, and that may not be dropped. */
function refusalOf({ name, field, path }: Slot): FieldWrite {
  const write: Write = (_writer, value) => {
    if (isDefault(field, value)) return;
    throw new UnsupportedVersionError(`${path}: this version has no such field, but it is set`);
  };
  return { name, write, writeMissing: () => undefined };
}

type WriteTags = (writer: ByteWriter, struct: Struct) => void;

/** Writes tagged fields that differ from their default, and unknown ones, in ascending order. */
function tagWriter(tagged: readonly (Slot & { readonly tag: number })[], place: Place): WriteTags {
  return (writer, struct) => {
    const unknown = struct[unknownTags] as readonly UnknownTag[] | undefined;
    const entries: { readonly tag: number; readonly chunks: readonly Buffer[] }[] = [];
    for (const slot of tagged) {
      const value = struct[slot.name];
      if (value === undefined || isDefault(slot.field, value)) continue;
      const body = new ByteWriter();
      slot.write(body, value);
      entries.push({ tag: slot.tag, chunks: body.chunks() });
    }
    if (unknown === undefined && entries.length === 0) {
      writer.uint8(0);
      return;
    }
    for (const { tag, data } of unknown ?? []) {
      assert(!tagged.some((slot) => slot.tag === tag), `${place.path}: tag ${tag} belongs to a known field`);
      entries.push({ tag, chunks: [data] });
    }
    entries.sort((a, b) => a.tag - b.tag);
    writer.uvarint(entries.length);
    for (const { tag, chunks } of entries) {
      writer.uvarint(tag);
      writer.uvarint(totalBytes(chunks));
      for (const chunk of chunks) writer.bytes(chunk);
    }
  };
}

function refuseTags(tagged: readonly Slot[], place: Place): WriteTags {
  assert(tagged.length === 0, `${place.path} has tagged fields but is not flexible`);
  return (_writer, struct) => {
    if (struct[unknownTags] !== undefined) {
      throw new UnsupportedVersionError(`${place.path}: this version has no tagged fields, but some are set`);
    }
  };
}

function fieldWriter(field: Field, state: FieldState): Write {
  const write = valueWriter(field, state.place);
  if (state.nullable) return nullableWriter(field, write, state);
  return (writer, value) => {
    if (value === null) refuseNull(field, state);
    write(writer, value);
  };
}

function refuseNull(field: Field, { place }: FieldState): never {
  // Null is a valid value only if the field is nullable in some version.
  assert(field.options.nullable !== undefined, `${place.path} is null`);
  throw new UnsupportedVersionError(`${place.path}: this version does not allow null`);
}

function nullableWriter(field: Field, write: Write, { tag, place }: FieldState): Write {
  const { type } = field;
  if (typeof type === 'object' && type.kind === 'struct') {
    const nullMarker = tag === undefined ? -1 : 0;
    return (writer, value) => {
      writer.int8(value === null ? nullMarker : 1);
      if (value !== null) write(writer, value);
    };
  }
  const writeNull = nullLength(type === 'string', place);
  return (writer, value) => {
    if (value === null) writeNull(writer);
    else write(writer, value);
  };
}

function nullLength(isString: boolean, place: Place): (writer: ByteWriter) => void {
  if (place.flexible) return (writer) => writer.uint8(0);
  return isString ? (writer) => writer.int16(-1) : (writer) => writer.int32(-1);
}

function valueWriter(field: Field, place: Place): Write {
  const { type } = field;
  if (typeof type === 'string') return scalarWriter(type, place);
  if (type.kind === 'array') return arrayWriter(type, field, place);
  return structWriter(type, field.versions, place);
}

/** The draft types justify the casts below; the assertions catch drafts that bypassed the types. */
function scalarWriter(type: ScalarType, place: Place): Write {
  const { path } = place;
  switch (type) {
    case 'int8':
      return (writer, value) => writer.int8(integer(value, path));
    case 'int16':
      return (writer, value) => writer.int16(integer(value, path));
    case 'uint16':
      return (writer, value) => writer.uint16(integer(value, path));
    case 'int32':
      return (writer, value) => writer.int32(integer(value, path));
    case 'uint32':
      return (writer, value) => writer.uint32(integer(value, path));
    case 'int64':
      return place.wide ? exactInt64(path) : (writer, value) => writer.int64(integer(value, path));
    case 'exactInt64':
      return exactInt64(path);
    case 'bigint64':
      return (writer, value) => writer.bigint64(value as bigint);
    case 'float64':
      return (writer, value) => writer.float64(value as number);
    case 'bool':
      return (writer, value) => writer.uint8(value === true ? 1 : 0);
    case 'uuid':
      return cachingLast((text) => uuidBytes(text, path));
    case 'string':
      return path.endsWith(' errorMessage')
        ? cachingLast((text) => messageBytes(text, place))
        : (writer, value) => writeString(writer, value as string, place);
    case 'bytes':
      return (writer, value) => writeBytes(writer, [value as Buffer], place);
    case 'records':
      return (writer, value) => {
        writeBytes(
          writer,
          Array.isArray(value) ? (value as (Buffer | LateBytes)[]) : [value as Buffer],
          place,
        );
      };
  }
}

function integer(value: unknown, path: string): number {
  if (!Number.isInteger(value)) throw new UnencodableError(path, `${String(value)} is not an integer`);
  return value as number;
}

function exactInt64(path: string): Write {
  return (writer, value) => writer.int64(typeof value === 'bigint' ? value : integer(value, path));
}

/** For topic ids and error messages, which repeat for many partitions. */
function cachingLast(encode: (text: string) => Buffer): Write {
  let last: { readonly text: unknown; readonly bytes: Buffer } | undefined;
  return (writer, text) => {
    if (last === undefined || last.text !== text) last = { text, bytes: encode(text as string) };
    writer.copy(last.bytes);
    if ((text as string).length > MESSAGE_CHARACTERS) last = undefined;
  };
}

function uuidBytes(text: string, path: string): Buffer {
  const bytes = Buffer.from(text, 'base64url');
  if (bytes.length !== 16) throw new UnencodableError(path, `'${text.slice(0, 40)}' is not a uuid`);
  return bytes;
}

function writeString(writer: ByteWriter, value: string, place: Place): void {
  if (writer.shortString(value, place.flexible)) return;
  const length = Buffer.byteLength(value, 'utf8');
  if (length > MAX_STRING_BYTES) {
    throw new UnencodableError(place.path, `a string of ${length} bytes, the maximum is ${MAX_STRING_BYTES}`);
  }
  if (place.flexible) writer.uvarint(length + 1);
  else writer.int16(length);
  writer.utf8(value);
}

/** An error message may quote the rejected input. Shorten it rather than fail the whole response. */
function messageBytes(text: string, place: Place): Buffer {
  const writer = new ByteWriter();
  const isTooLong = Buffer.byteLength(text, 'utf8') > MAX_STRING_BYTES;
  writeString(writer, isTooLong ? shortened(text, MESSAGE_CHARACTERS) : text, place);
  return writer.toBuffer();
}

function writeBytes(writer: ByteWriter, chunks: readonly (Buffer | LateBytes)[], place: Place): void {
  const length = totalBytes(chunks);
  if (length >= MAX_INT32) assert(false, `${place.path}: ${length} bytes are too many`);
  if (place.flexible) writer.uvarint(length + 1);
  else writer.int32(length);
  for (const chunk of chunks) {
    if (Buffer.isBuffer(chunk)) writer.bytes(chunk);
    else writer.lateBytes(chunk);
  }
}

function totalBytes(chunks: readonly { readonly length: number }[]): number {
  let sum = 0;
  for (const chunk of chunks) sum += chunk.length;
  return sum;
}

function arrayWriter(type: ArrayType, field: Field, place: Place): Write {
  const plain =
    typeof type.of === 'string' ? scalarWriter(type.of, place) : structWriter(type.of, field.versions, place);
  const write = field.options.reusable ? reusingWriter(plain, place.version) : plain;
  return (writer, value) => {
    if (!Array.isArray(value)) assert(false, `${place.path} is not an array`);
    if (place.flexible) writer.uvarint(value.length + 1);
    else writer.int32(value.length);
    for (let at = 0; at < value.length; at++) write(writer, value[at]);
  };
}
