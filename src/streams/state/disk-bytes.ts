import { textBytes } from '../../base/text-bytes.ts';
import type { SortedDatabase } from '../../env/sorted-database.ts';
import type { ByteEntry, ByteStore } from '../core/store.ts';
import { SortedMap } from './sorted-map.ts';

const MAX_SCAN = 256;
/** The approximate heap size of a pending write without its key and value. */
const WRITE_OVERHEAD = 120;

interface PendingWrite {
  /** In Latin-1, like the keys. Null is a deletion. */
  readonly value: string | null;
}

function sizeOf(key: string, write: PendingWrite | undefined): number {
  return write === undefined ? 0 : WRITE_OVERHEAD + key.length + (write.value?.length ?? 0);
}

/** One store in a task's database, under a key prefix. Its writes stay in memory until they are committed. */
export class DiskBytes implements ByteStore {
  pendingBytes = 0;
  readonly #database: () => SortedDatabase;
  readonly #prefix: string;
  readonly #end: Buffer;
  readonly #pending = new SortedMap<PendingWrite>();
  #version = 0;
  /**
   * No key from `#emptyFrom` up to `#emptyTo` has a value. Without this, a store that is used as a queue
   * would skip all pending deletions on each read of its first entry.
   */
  #emptyFrom = '';
  #emptyTo = '';

  /** `id` is from 1 to 65534. */
  constructor(database: () => SortedDatabase, id: number) {
    this.#database = database;
    this.#prefix = String.fromCharCode(id >> 8, id & 0xff);
    this.#end = Buffer.of((id + 1) >> 8, (id + 1) & 0xff);
  }

  get(key: Buffer | string): Buffer | undefined {
    const id = typeof key === 'string' ? key : key.toString('latin1');
    const write = this.#pending.values.get(id);
    if (write === undefined) return this.#database().get(this.#address(id));
    return write.value === null ? undefined : textBytes(write.value, 'latin1');
  }

  put(key: Buffer, value: Buffer | null): void {
    const id = key.toString('latin1');
    const write = { value: value === null ? null : value.toString('latin1') };
    this.pendingBytes += sizeOf(id, write) - sizeOf(id, this.#pending.values.get(id));
    this.#pending.set(id, write);
    this.#version++;
    if (value !== null && id >= this.#emptyFrom && id < this.#emptyTo) this.#emptyTo = id;
  }

  *range(from: Buffer | undefined, to: Buffer | undefined, reverse = false): Generator<ByteEntry> {
    let low = from?.toString('latin1') ?? '';
    let high = to?.toString('latin1');
    for (let limit = 2; ; ) {
      const version = this.#version;
      const entries = this.#scan(low, high, reverse, limit);
      for (const [key, value] of entries) {
        yield { key: Buffer.from(key, 'latin1'), value };
        if (reverse) high = key;
        else low = `${key}\0`;
        if (version !== this.#version) break;
      }
      // After a write, the entries that were read ahead may be outdated.
      if (version !== this.#version) limit = 1;
      else if (entries.length < limit) return;
      else limit = Math.min(limit * 4, MAX_SCAN);
    }
  }

  lowestKeys(count: number): Buffer[] {
    return this.#scan('', undefined, false, count).map(([key]) => Buffer.from(key, 'latin1'));
  }

  /** The pending writes for the database, and a function that forgets them once they are stored. */
  prepareCommit(): { writes: Iterable<readonly [Buffer, Buffer | null]>; done(): void } {
    const pending = this.#pending;
    const entries = [...pending.values];
    return {
      writes: this.#serialize(entries),
      done: () => {
        for (const [key, write] of entries) {
          if (pending.values.get(key) !== write) continue;
          pending.delete(key);
          this.pendingBytes -= sizeOf(key, write);
        }
      },
    };
  }

  *#serialize(entries: readonly [string, PendingWrite][]): Generator<[Buffer, Buffer | null]> {
    for (const [key, { value }] of entries)
      yield [this.#address(key), value === null ? null : textBytes(value, 'latin1')];
  }

  #address(key: string): Buffer {
    return textBytes(this.#prefix + key, 'latin1');
  }

  /** Merges the pending writes with the database, up to `limit` entries. */
  #scan(from: string, to: string | undefined, reverse: boolean, limit: number): [string, Buffer][] {
    const isInEmpty = from >= this.#emptyFrom && from < this.#emptyTo;
    const low = isInEmpty ? this.#emptyTo : from;
    const pending = this.#pending;
    const stored = this.#stored(low, to, reverse, limit);
    const entries: [string, Buffer][] = [];
    let entry = stored.next().value;
    let key = reverse ? pending.lower(to) : pending.ceiling(low);
    let skipped: string | undefined;
    while (entries.length < limit) {
      if (key !== undefined && (key < low || (to !== undefined && key >= to))) key = undefined;
      if (entry !== undefined && (key === undefined || (reverse ? entry[0] > key : entry[0] < key))) {
        if (entries.push(entry) < limit) entry = stored.next().value;
        continue;
      }
      if (key === undefined) break;
      const { value } = pending.values.get(key) as PendingWrite;
      if (value !== null) entries.push([key, Buffer.from(value, 'latin1')]);
      else if (entries.length === 0) skipped = key;
      if (entry?.[0] === key) entry = stored.next().value;
      key = reverse ? pending.lower(key) : pending.higher(key);
    }
    if (skipped !== undefined && !reverse) {
      if (!isInEmpty) this.#emptyFrom = from;
      this.#emptyTo = `${skipped}\0`;
    }
    return entries;
  }

  *#stored(
    from: string,
    to: string | undefined,
    reverse: boolean,
    firstLimit: number,
  ): Generator<[string, Buffer], undefined> {
    let low = this.#address(from);
    let high = to === undefined ? this.#end : this.#address(to);
    for (let limit = firstLimit; ; limit = Math.min(limit * 4, MAX_SCAN)) {
      const entries = this.#database().scan(low, high, reverse, limit);
      for (const { key, value } of entries) yield [key.toString('latin1', 2), value];
      const last = entries[limit - 1];
      if (last === undefined) return undefined;
      if (reverse) high = last.key;
      else low = Buffer.concat([last.key, Buffer.of(0)]);
    }
  }
}
