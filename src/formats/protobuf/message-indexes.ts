import protobuf from 'protobufjs';
import type { ByteReader } from '../../base/byte-reader.ts';
import type { ByteWriter } from '../../base/byte-writer.ts';
import { shortened } from '../../base/text.ts';
import type { Message, Messages } from './proto-file.ts';

const MAX_INDEXES = 100;
const SELECT = "select one with the serde's name option, or the message option of decode";
const [VARINT, LENGTH_DELIMITED, START_GROUP] = [0, 2, 3];
/** The field number of the value in a map's entry. */
const MAP_VALUE = 2;
const WIRE_TYPES: Readonly<Record<string, number | undefined>> = protobuf.types.basic;

const listed = (messages: readonly Message[]): string =>
  `[${shortened(messages.map(({ name }) => name).join(', '))}]`;

/** Finds a message by its name, with or without its package. Default: the first. */
export function messageNamed({ messages }: Messages, wanted: string | undefined): Message {
  const exact = wanted === undefined ? messages[0] : messages.find(({ name }) => name === wanted);
  const [found, other] = exact ? [exact] : messages.filter(({ name }) => name.endsWith(`.${wanted}`));
  if (found !== undefined && other === undefined) return found;
  throw new Error(`message must be one of ${listed(messages)}`);
}

/** The common case, the file's first message, is encoded as a single zero. */
export function writeIndexes(writer: ByteWriter, { indexes }: Message): void {
  const isFirst = indexes.length === 1 && indexes[0] === 0;
  writer.varint(isFirst ? 0 : indexes.length);
  if (!isFirst) for (const number of indexes) writer.varint(number);
}

function readIndexes(reader: ByteReader): number[] {
  const count = reader.varint();
  if (count < 0 || count > MAX_INDEXES) throw new Error(`invalid message index count ${count}`);
  return count === 0 ? [0] : Array.from({ length: count }, () => reader.varint());
}

/** The tags of the fields in `bytes`, or undefined if the bytes are not a Protobuf message. */
function tagsIn(bytes: Buffer): number[] | undefined {
  const reader = protobuf.Reader.create(bytes);
  const tags = new Set<number>();
  try {
    while (reader.pos < reader.len) {
      const tag = reader.uint32();
      tags.add(tag);
      reader.skipType(tag & 7);
    }
  } catch {
    return undefined;
  }
  return [...tags];
}

function hasTag(type: protobuf.Type, tag: number): boolean {
  const [field, wireType] = [type.fieldsById[tag >>> 3], tag & 7];
  if (field === undefined) return false;
  if (field.map) return wireType === LENGTH_DELIMITED;
  if (field.resolvedType instanceof protobuf.Type)
    return wireType === (field.delimited ? START_GROUP : LENGTH_DELIMITED);
  return wireType === (WIRE_TYPES[field.type] ?? VARINT) || (field.repeated && wireType === LENGTH_DELIMITED);
}

/**
 * Throws unless `bytes` can be this message. Some unknown fields are accepted, because a newer writer adds them,
 * but decoding would turn a message of only unknown fields into an empty one.
 */
export function checkFields({ name, type }: Message, bytes: Buffer): void {
  const tags = tagsIn(bytes);
  if (tags === undefined || tags.some((tag) => tag >>> 3 === 0))
    throw new Error('it is not a Protobuf message');
  const known = tags.filter((tag) => type.fieldsById[tag >>> 3] !== undefined);
  if (known.length === 0 && tags.length > 0) throw new Error(`it has none of the fields of ${name}`);
  const wrong = known.find((tag) => !hasTag(type, tag));
  if (wrong !== undefined) throw new Error(`field ${wrong >>> 3} has another type than in ${name}`);
}

/** Visits nested messages too. Decode the bytes first, which checks them and limits their depth. */
export function findUnknownFields(
  type: protobuf.Type,
  bytes: Uint8Array,
  onUnknown: (message: string, number: number) => void,
  { isMapEntry = false } = {},
): void {
  const reader = protobuf.Reader.create(bytes);
  while (reader.pos < reader.len) {
    const tag = reader.uint32();
    const field = isMapEntry ? undefined : type.fieldsById[tag >>> 3];
    const isKnown = isMapEntry || hasTag(type, tag);
    const nested = isMapEntry && tag >>> 3 === MAP_VALUE ? type : field?.resolvedType;
    if (!isKnown) onUnknown(type.name, tag >>> 3);
    if (isKnown && nested instanceof protobuf.Type && (tag & 7) === LENGTH_DELIMITED)
      findUnknownFields(nested, reader.bytes(), onUnknown, { isMapEntry: field?.map === true });
    else reader.skipType(tag & 7);
  }
}

/** The messages that have every field in `bytes`. */
function fitting(messages: readonly Message[], bytes: Buffer): Message[] {
  const tags = tagsIn(bytes);
  return messages.filter(({ type }) => tags?.every((tag) => hasTag(type, tag)));
}

/** The messages that some writer identifies with these indexes. */
function candidatesAt({ topLevel }: Messages, indexes: readonly number[]): readonly Message[] {
  let found: readonly Message[] | undefined;
  for (const index of indexes)
    found = (found?.flatMap(({ nested }) => nested) ?? topLevel).filter(
      ({ minIndex, maxIndex }) => minIndex <= index && index <= maxIndex,
    );
  return found ?? [];
}

/** Writers number nested messages differently. The one at the exact position is preferred, unless only another fits. */
function messageAt(file: Messages, indexes: readonly number[], bytes: Buffer, wanted?: string): Message {
  const exact = file.byIndexes.get(indexes.length === 1 ? String(indexes[0]) : indexes.join());
  if (exact !== undefined && indexes.length === 1) return exact;
  const candidates = candidatesAt(file, indexes);
  if (exact !== undefined && candidates.length === 1) return exact;
  const named = candidates.find(({ name }) => wanted !== undefined && `.${name}`.endsWith(`.${wanted}`));
  const fits = fitting(candidates, bytes);
  if (exact !== undefined && (exact === named || fits.length === 0 || fits.includes(exact))) return exact;
  const [found, other] = named !== undefined && fits.includes(named) ? [named] : fits;
  if (found === undefined) throw new Error(`the schema has no message at [${indexes}]`);
  if (other === undefined) return found;
  throw new Error(`the message at [${indexes}] could be any of ${listed(fits)}: ${SELECT}`);
}

/**
 * Returns a record's message and its encoded fields. `@kafkajs/confluent-schema-registry` writes no indexes. Such
 * a record is read as the `wanted` message, or else as the only top-level message that has all of its fields.
 */
export function readMessage(
  reader: ByteReader,
  file: Messages,
  wanted: string | undefined,
): [Message, Buffer] {
  const { buffer, offset, end } = reader;
  try {
    const indexes = readIndexes(reader);
    const fields = reader.bytes(reader.remaining);
    return [messageAt(file, indexes, fields, wanted), fields];
  } catch (error) {
    const bytes = buffer.subarray(offset, end);
    const fits = fitting(wanted === undefined ? file.topLevel : [messageNamed(file, wanted)], bytes);
    const [found, other] = fits;
    if (found === undefined) throw error;
    if (other === undefined) return [found, bytes];
    throw new Error(
      'it has no message indexes, which @kafkajs/confluent-schema-registry omits, and could be any of ' +
        `${listed(fits)}: ${SELECT}`,
    );
  }
}
