import { ByteReader } from '../../../../base/byte-reader.ts';
import { mayContend } from '../../../../clients/zookeeper/recipes/standings.ts';
import { readString } from '../../../../wire/jute/string-codec.ts';

/** From here on a listing is worth keeping, and too dear to sort by the numbers in its names. */
export const LARGE = 2000;
/** So many of the first can be picked in a small part of the time that sorting all takes. */
const MAX_PICKED = 1000;
const LENGTH_BYTES = 4;
const BYTES_PER_STRING = 32;

const byNumbers = new Intl.Collator('en', { numeric: true }).compare;

export function sorted(names: string[]): string[] {
  return names.length < LARGE ? names.sort(byNumbers) : names.sort();
}

/** As the server has sent them, each behind its length. */
interface Encoded {
  readonly bytes: Buffer;
  /** Of each name, and of one more behind the last. */
  readonly starts: Int32Array;
}

/** The names of a node's children. Many become strings, and are sorted, only when somebody filters or looks beyond the first pages. */
export class Names {
  /** All that may be of contenders for a lock, in any order. */
  readonly contending: string[] = [];
  /** What they take as strings. */
  readonly sizeBytes: number;
  private readonly count: number;
  private all: Encoded | string[];

  /** Reads a vector of strings. Throws MalformedError. */
  constructor(reader: ByteReader) {
    const { buffer: bytes, offset } = reader;
    this.count = reader.checkCount(reader.int32(), LENGTH_BYTES);
    const starts = new Int32Array(this.count + 1);
    for (let at = 0; at < this.count; at++) {
      const length = reader.int32();
      const start = reader.offset;
      starts[at] = start;
      if (length <= reader.remaining && mayContend(bytes, start, length))
        this.contending.push(readString(reader, length));
      else reader.skip(length);
    }
    starts[this.count] = reader.offset + LENGTH_BYTES;
    this.all = { bytes, starts };
    this.sizeBytes = reader.offset - offset + this.count * BYTES_PER_STRING;
  }

  static none(): Names {
    return new Names(new ByteReader(Buffer.alloc(LENGTH_BYTES)));
  }

  /** Of those that contain `filter` in any case. */
  page(filter: string, from: number, size: number): { total: number; names: string[] } {
    const { all, count } = this;
    const end = from + size;
    if (!Array.isArray(all) && filter === '' && count >= LARGE && end <= MAX_PICKED)
      return { total: count, names: firstInOrder(all, end).slice(from, end) };
    const names = Array.isArray(all)
      ? all
      : sorted(Array.from({ length: count }, (_, at) => nameAt(all, at)));
    this.all = names;
    const wanted = filter.toLowerCase();
    const passing = wanted === '' ? names : names.filter((name) => name.toLowerCase().includes(wanted));
    return { total: passing.length, names: passing.slice(from, end) };
  }
}

function nameAt({ bytes, starts }: Encoded, at: number): string {
  const start = starts[at] ?? 0;
  return readString(new ByteReader(bytes, start), (starts[at + 1] ?? 0) - LENGTH_BYTES - start);
}

/** In order: the `count` least, and perhaps some behind them. Paths have no surrogates, so UTF-8 is in the order of strings. */
function firstInOrder(all: Encoded, count: number): string[] {
  const picked: string[] = [];
  let bound: Buffer | undefined;
  for (let at = 0; at < all.starts.length - 1; at++) {
    if (bound !== undefined && isBehind(all, at, bound)) continue;
    if (picked.push(nameAt(all, at)) < 2 * count) continue;
    picked.sort().length = count;
    bound = Buffer.from(picked[count - 1] ?? '');
  }
  return picked.sort();
}

/** `Buffer.compare` costs as much as decoding: most names differ in their first bytes. */
function isBehind({ bytes, starts }: Encoded, at: number, bound: Buffer): boolean {
  const start = starts[at] ?? 0;
  const length = (starts[at + 1] ?? 0) - LENGTH_BYTES - start;
  const shared = Math.min(length, bound.length);
  for (let index = 0; index < shared; index++) {
    const difference = (bytes[start + index] ?? 0) - (bound[index] ?? 0);
    if (difference !== 0) return difference > 0;
  }
  return length > bound.length;
}
