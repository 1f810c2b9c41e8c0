import { textBytes } from '../../base/text-bytes.ts';
import type { ByteEntry, ByteStore } from '../core/store.ts';
import { SortedMap } from './sorted-map.ts';

/**
 * Bytes are held as Latin-1 strings, which sort in the same order, can be hashed, take far less memory than
 * Buffers, and do not keep a fetch response alive. The store may be written during a `range`.
 */
export class MemoryBytes implements ByteStore {
  /** Set by each write, and cleared by the storage at each commit. */
  isChanged = false;
  #map = new SortedMap<string>();

  /** Moves the entries to a new store, which later writes to this one do not reach. */
  move(): MemoryBytes {
    const moved = new MemoryBytes();
    [moved.#map, this.#map] = [this.#map, moved.#map];
    return moved;
  }

  get(key: Buffer | string): Buffer | undefined {
    const value = this.#map.values.get(typeof key === 'string' ? key : key.toString('latin1'));
    return value === undefined ? undefined : textBytes(value, 'latin1');
  }

  put(key: Buffer, value: Buffer | null): void {
    this.isChanged = true;
    if (value === null) this.#map.delete(key.toString('latin1'));
    else this.#map.set(key.toString('latin1'), value.toString('latin1'));
  }

  *range(from: Buffer | undefined, to: Buffer | undefined, reverse = false): Generator<ByteEntry> {
    const map = this.#map;
    const low = from?.toString('latin1') ?? '';
    const high = to?.toString('latin1');
    let key = reverse ? map.lower(high) : map.ceiling(low);
    while (key !== undefined && key >= low && (high === undefined || key < high)) {
      yield { key: Buffer.from(key, 'latin1'), value: Buffer.from(map.values.get(key) as string, 'latin1') };
      key = reverse ? map.lower(key) : map.higher(key);
    }
  }

  lowestKeys(count: number): Buffer[] {
    let lowest: string[] = [];
    let limit: string | undefined;
    for (const key of this.#map.values.keys()) {
      if (limit !== undefined && key > limit) continue;
      if (lowest.push(key) < 2 * count) continue;
      lowest = lowest.sort().slice(0, count);
      limit = lowest.at(-1);
    }
    return lowest
      .sort()
      .slice(0, count)
      .map((key) => Buffer.from(key, 'latin1'));
  }
}
