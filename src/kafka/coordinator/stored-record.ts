import { ByteReader } from '../../base/byte-reader.ts';
import { ByteWriter } from '../../base/byte-writer.ts';
import { MalformedError } from '../../base/malformed-error.ts';
import type { Codec, Message } from '../../wire/kafka/schema/message.ts';
import { hasVersion } from '../../wire/kafka/schema/version-range.ts';

/** Writes a key or value of an internal topic: its type or version number, then its fields. */
export function writePrefixed<D>(
  writer: ByteWriter,
  prefix: number,
  codec: Codec<unknown, D>,
  draft: D,
): void {
  writer.int16(prefix);
  codec.write(writer, draft);
}

/** Like {@link writePrefixed}, but returns the bytes. */
export function prefixed<D>(prefix: number, codec: Codec<unknown, D>, draft: D): Buffer {
  const writer = new ByteWriter();
  writePrefixed(writer, prefix, codec, draft);
  return writer.toBuffer();
}

/**
 * Returns a reader positioned after a value's version. Throws {@link MalformedError} for an unknown version.
 */
export function valueReader(buffer: Buffer, schema: Message): { reader: ByteReader; version: number } {
  const reader = new ByteReader(buffer);
  const version = reader.int16();
  if (!hasVersion(schema.versions, version)) {
    throw new MalformedError(`${schema.name} has unsupported version ${version}`);
  }
  return { reader, version };
}
