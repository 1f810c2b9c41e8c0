import { getOrPut } from '../../base/collections.ts';
import type { Timer, Timers } from '../../env/timers.ts';

/** An operation that waits for a condition or a timeout. Completes exactly once. */
export interface DelayedOperation {
  /** Completes the operation if its condition holds. Returns true if it is complete. */
  tryComplete(): boolean;
  /**
   * Like `tryComplete`, when only the state behind the key at `index` has changed. It must not look at the other
   * keys, or a request would cost the square of its partitions.
   */
  tryCompleteAt(index: number): boolean;
  /** Completes the operation on timeout. */
  expire(): void;
}

interface Watched {
  readonly operation: DelayedOperation;
  readonly watches: Watch[];
  timer: Timer | undefined;
}

/** One key of one operation. The watches of a key are a linked list, which needs less memory than a set. */
interface Watch {
  readonly watched: Watched;
  readonly key: string;
  readonly index: number;
  older: Watch | undefined;
  newer: Watch | undefined;
}

/**
 * Holds delayed operations by key. When the state behind a key changes, {@link Purgatory.check} retries the
 * operations that watch it.
 *
 * States of an operation: new -> complete, or new -> watched -> complete (by a check or by its timeout).
 */
export class Purgatory {
  private readonly timers: Timers;
  /** The newest watch of each key. */
  private readonly watchers = new Map<string, Watch>();
  private readonly listeners = new Map<string, Set<() => void>>();
  private count = 0;
  private due = new Set<string>();

  constructor(timers: Timers) {
    this.timers = timers;
  }

  /** Number of waiting operations. */
  get size(): number {
    return this.count;
  }

  /**
   * Completes the operation now if possible. Otherwise it watches its keys for at most `timeoutMs`, and the
   * returned function expires it early.
   */
  add(operation: DelayedOperation, keys: readonly string[], timeoutMs: number): (() => void) | undefined {
    if (operation.tryComplete()) return undefined;
    const watched: Watched = { operation, watches: [], timer: undefined };
    for (const key of keys) {
      const older = this.watchers.get(key);
      const watch: Watch = { watched, key, index: watched.watches.length, older, newer: undefined };
      if (older !== undefined) older.newer = watch;
      this.watchers.set(key, watch);
      watched.watches.push(watch);
    }
    this.count++;
    const expire = (): void => {
      if (watched.timer === undefined) return;
      this.remove(watched);
      operation.expire();
    };
    watched.timer = this.timers.after(Math.max(0, timeoutMs), expire);
    return expire;
  }

  /** Calls `listener` at the next check of the key. Returns a function that cancels it. */
  once(key: string, listener: () => void): () => void {
    const listeners = getOrPut(this.listeners, key, () => new Set<() => void>()).add(listener);
    return () => {
      if (listeners.delete(listener) && listeners.size === 0 && this.listeners.get(key) === listeners)
        this.listeners.delete(key);
    };
  }

  /** Tries to complete every operation that watches the key. */
  check(key: string): void {
    const listeners = this.listeners.get(key);
    if (listeners !== undefined) {
      this.listeners.delete(key);
      for (const listener of listeners) listener();
    }
    const newest = this.watchers.get(key);
    if (newest === undefined) return;
    for (const { watched, index } of oldestFirst(newest)) {
      if (watched.timer !== undefined && watched.operation.tryCompleteAt(index)) this.remove(watched);
    }
  }

  /**
   * Like {@link Purgatory.check}, but after the requests already received, so that one response covers them
   * all.
   */
  checkSoon(key: string): void {
    if (!this.watchers.has(key) && !this.listeners.has(key)) return;
    if (this.due.size === 0) this.timers.soon(() => this.checkDue());
    this.due.add(key);
  }

  private checkDue(): void {
    const { due } = this;
    this.due = new Set();
    for (const key of due) this.check(key);
  }

  /** Tries to complete every operation. */
  checkAll(): void {
    for (const key of [...this.watchers.keys()]) this.check(key);
  }

  /** Expires all waiting operations now. */
  expireAll(): void {
    const all = new Set<Watched>();
    for (const newest of this.watchers.values())
      for (const { watched } of oldestFirst(newest)) all.add(watched);
    for (const watched of all) {
      this.remove(watched);
      watched.operation.expire();
    }
  }

  private remove(watched: Watched): void {
    if (watched.timer === undefined) return;
    watched.timer.cancel();
    watched.timer = undefined;
    this.count--;
    for (const watch of watched.watches) {
      const { key, older, newer } = watch;
      if (older !== undefined) older.newer = newer;
      if (newer !== undefined) newer.older = older;
      else if (older !== undefined) this.watchers.set(key, older);
      else this.watchers.delete(key);
      // A completed operation that is still referenced must not keep the others alive.
      watch.older = undefined;
      watch.newer = undefined;
    }
  }
}

/** Returns a copy, because completing an operation may add and remove others. */
function oldestFirst(newest: Watch): Watch[] {
  const watches = [newest];
  for (let watch = newest.older; watch !== undefined; watch = watch.older) watches.push(watch);
  return watches.reverse();
}
