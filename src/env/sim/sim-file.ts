import { PagedBytes } from '../memory/paged-bytes.ts';
import type { SimRandom } from './sim-random.ts';

type Change = { kind: 'write'; position: number; bytes: Buffer } | { kind: 'truncate'; length: number };

/** Which unsynced changes a power loss discards. */
const LOSSES = ['all', 'tail', 'scattered', 'none'] as const;

/**
 * Two copies of a file's content: the page cache's and the device's. `sync` copies changes to the device.
 * After a power loss, the file has all synced changes and any part of the rest.
 */
export class SimFile {
  modifiedMs: number;
  /** The bytes from `from`, without `to`, that fail a process's reads with EIO, as bad sectors do. */
  readonly unreadable: { readonly from: number; readonly to: number }[] = [];
  failedSyncs = 0;
  private cached = new PagedBytes();
  private device = new PagedBytes();
  /** Changes that the device may not have, oldest first. */
  private unsynced: Change[] = [];
  /** Changes that were dropped from `unsynced` because the device has them. */
  private syncedCount = 0;
  /** Encloses the bytes that a failed sync has left in the page cache only, until they are written again. */
  private unwritten: { from: number; to: number } | undefined;

  constructor(modifiedMs: number) {
    this.modifiedMs = modifiedMs;
  }

  get size(): number {
    return this.cached.size;
  }

  get allocatedBytes(): number {
    return this.cached.allocatedBytes;
  }

  /** The number of changes that a sync starting now must cover. */
  get changeCount(): number {
    return this.syncedCount + this.unsynced.length;
  }

  get isSynced(): boolean {
    return this.unsynced.length === 0;
  }

  /** The length of the prefix that is sure to survive a power loss. */
  get syncedBytes(): number {
    const written = Math.min(this.size, this.unwritten?.from ?? this.size);
    const startOf = (change: Change) => (change.kind === 'write' ? change.position : change.length);
    return this.unsynced.reduce((least, change) => Math.min(least, startOf(change)), written);
  }

  get unsyncedBytes(): number {
    return this.unsynced.reduce(
      (sum, change) => sum + (change.kind === 'write' ? change.bytes.length : 0),
      0,
    );
  }

  read(target: Uint8Array, position: number): number {
    return this.cached.read(target, position);
  }

  isReadable(position: number, length: number): boolean {
    const end = Math.min(position + length, this.size);
    return !this.unreadable.some(({ from, to }) => position < to && from < end);
  }

  write(bytes: Uint8Array, position: number): void {
    this.cached.write(bytes, position);
    if (bytes.length > 0) this.unsynced.push({ kind: 'write', position, bytes: Buffer.from(bytes) });
  }

  truncate(length: number): void {
    this.cached.truncate(length);
    this.unsynced.push({ kind: 'truncate', length });
  }

  /** Makes the first `changeCount` changes durable. */
  sync(changeCount: number): void {
    const count = Math.max(0, changeCount - this.syncedCount);
    for (const change of this.unsynced.splice(0, count)) this.apply(change);
    this.syncedCount += count;
  }

  /** As Linux does after a failed sync: the written bytes stay readable, but no later sync writes them. */
  failSync(changeCount: number): void {
    this.failedSyncs += 1;
    const count = Math.max(0, changeCount - this.syncedCount);
    for (const change of this.unsynced.splice(0, count)) {
      if (change.kind === 'truncate') {
        this.apply(change);
        continue;
      }
      const { from = change.position, to = 0 } = this.unwritten ?? {};
      const end = change.position + change.bytes.length;
      this.unwritten = { from: Math.min(from, change.position), to: Math.max(to, end) };
    }
    this.syncedCount += count;
  }

  syncedCopy(): SimFile {
    const copy = new SimFile(this.modifiedMs);
    copy.cached = this.cached.clone();
    copy.device = this.cached.clone();
    return copy;
  }

  /** Simulates a power loss: the cache is discarded, and the device keeps some of the unsynced changes. */
  losePower(random: SimRandom): void {
    const pending = this.unsynced;
    this.unsynced = [];
    this.syncedCount += pending.length;
    const loss = LOSSES[random.below(LOSSES.length)];
    if (loss === 'tail') {
      const whole = random.below(pending.length + 1);
      for (const change of pending.slice(0, whole)) this.apply(change);
      const torn = pending[whole];
      if (torn?.kind === 'write') {
        this.device.write(torn.bytes.subarray(0, random.below(torn.bytes.length + 1)), torn.position);
      }
    } else if (loss !== 'all') {
      // The OS writes dirty pages back in any order, so later ones may survive without earlier ones.
      for (const change of pending) {
        if (loss === 'none' || random.chance(0.5)) this.apply(change);
      }
    }
    this.cached = this.device.clone();
    this.unwritten = undefined;
  }

  private apply(change: Change): void {
    if (change.kind === 'write') this.device.write(change.bytes, change.position);
    else this.device.truncate(change.length);
    const { unwritten } = this;
    if (unwritten === undefined) return;
    if (change.kind === 'truncate') unwritten.to = Math.min(unwritten.to, change.length);
    else if (change.position <= unwritten.from)
      unwritten.from = Math.max(unwritten.from, change.position + change.bytes.length);
    if (unwritten.from >= unwritten.to) this.unwritten = undefined;
  }
}
