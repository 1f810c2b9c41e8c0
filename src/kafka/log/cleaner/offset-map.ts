import { assert } from '../../../base/assert.ts';
import { murmur3 } from '../../../base/murmur3.ts';
import type { SupersededOffsets } from './superseded-offsets.ts';

/** Bytes per key in Apache's SkimpyOffsetMap: a 16-byte hash and an offset. */
const ENTRY_BYTES = 24;
const HASH_WORDS = 4;
const ENTRY_WORDS = ENTRY_BYTES / 4;
/** Above this load factor, linear probing becomes slow. */
const TARGET_LOAD_FACTOR = 0.75;

export interface OffsetMapLimits {
  /** Memory for the map: `log.cleaner.dedupe.buffer.size` divided among the cleaner's threads. */
  readonly bufferBytes: number;
  /** Fraction of the memory that keys may fill: `log.cleaner.io.buffer.load.factor`. */
  readonly loadFactor: number;
}

/**
 * Maps each key in the dirty section of a log to its last offset. Stores only a 128-bit hash of each key,
 * which bounds memory; a collision is as unlikely as with Apache's MD5. Holds as many keys as Apache's
 * SkimpyOffsetMap with the same settings.
 */
export class OffsetMap {
  /** Maximum number of keys. */
  readonly capacity: number;
  readonly superseded: SupersededOffsets | undefined;
  private readonly slots: number;
  private readonly seed: number;
  /** Shares its memory with `offsets`, so that a search causes one cache miss instead of two. */
  private readonly hashes: Int32Array;
  /** Each offset plus one, so that 0 marks a free slot. */
  private readonly offsets: Float64Array;
  private readonly hash = new Int32Array(HASH_WORDS);
  private keys = 0;
  /** All records up to here are in the map. */
  latestOffset = -1;

  /** `maxKeys` is an upper bound on the number of keys, so that no more memory is allocated than needed. */
  constructor(limits: OffsetMapLimits, maxKeys: number, seed: number, superseded?: SupersededOffsets) {
    const slots = Math.floor(limits.bufferBytes / ENTRY_BYTES);
    this.capacity = Math.floor(slots * limits.loadFactor);
    assert(this.capacity > 0, 'log.cleaner.dedupe.buffer.size must be large enough for at least one key');
    this.slots = Math.min(slots, Math.ceil(maxKeys / TARGET_LOAD_FACTOR) + 1);
    this.seed = seed;
    this.hashes = new Int32Array(this.slots * ENTRY_WORDS);
    this.offsets = new Float64Array(this.hashes.buffer);
    this.superseded = superseded;
  }

  get size(): number {
    return this.keys;
  }

  /** Fraction of the capacity in use, for metrics. */
  get utilization(): number {
    return this.keys / this.capacity;
  }

  /** Returns false, and changes nothing, when the map is full. */
  put(bytes: Buffer, key: { start: number; end: number }, offset: number): boolean {
    if (this.keys >= this.capacity) return false;
    const entry = this.find(bytes, key);
    const previousOffset = (this.offsets[offsetIndexOf(entry)] ?? 0) - 1;
    if (previousOffset === -1) {
      for (let word = 0; word < HASH_WORDS; word++) this.hashes[entry + word] = this.hash[word] ?? 0;
      this.keys += 1;
    }
    this.offsets[offsetIndexOf(entry)] = offset + 1;
    this.superseded?.addRecord(offset, previousOffset);
    this.latestOffset = offset;
    return true;
  }

  /** Returns -1 for an unknown key. */
  get(bytes: Buffer, key: { start: number; end: number }): number {
    return (this.offsets[offsetIndexOf(this.find(bytes, key))] ?? 0) - 1;
  }

  /** Returns the index in `hashes` of the key's slot, or of the free slot where it would be inserted. */
  private find(bytes: Buffer, key: { start: number; end: number }): number {
    const { hash, hashes, offsets, slots } = this;
    murmur3(bytes, key, this.seed, hash);
    let entry = (((hash[0] ?? 0) >>> 1) % slots) * ENTRY_WORDS;
    while (offsets[offsetIndexOf(entry)] !== 0 && !this.isAt(hashes, entry)) {
      entry += ENTRY_WORDS;
      if (entry === hashes.length) entry = 0;
    }
    return entry;
  }

  private isAt(hashes: Int32Array, at: number): boolean {
    const { hash } = this;
    return (
      hashes[at] === hash[0] &&
      hashes[at + 1] === hash[1] &&
      hashes[at + 2] === hash[2] &&
      hashes[at + 3] === hash[3]
    );
  }
}

/** A slot's offset follows its hash. */
function offsetIndexOf(entry: number): number {
  return (entry + HASH_WORDS) >> 1;
}
