/** Lets a struct that is part of many messages be encoded once per version. */
import { ByteWriter } from '../../../base/byte-writer.ts';
import { ownCopy } from '../../../base/own-bytes.ts';
import type { Write } from './struct-code.ts';

/** By version. */
const encodings = new WeakMap<object, Buffer[]>();

/** Marks an element of an array with the `reusable` option. Neither it nor its parts may change afterwards. */
export function reuseEncoding<T extends object>(draft: T): T {
  encodings.set(draft, []);
  return draft;
}

export function reusingWriter(write: Write, version: number): Write {
  return (writer, draft) => {
    const known = encodings.get(draft as object);
    if (known === undefined) return write(writer, draft);
    known[version] ??= encode(write, draft);
    writer.copy(known[version]);
  };
}

function encode(write: Write, draft: unknown): Buffer {
  const writer = new ByteWriter();
  write(writer, draft);
  return ownCopy(writer.toBuffer());
}
