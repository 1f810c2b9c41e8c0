import type { Clock } from '../../../../env/clock.ts';
import type { Aged } from '../../../api/picture.ts';

/** Remembers the values that were read most recently, to show them with their age when a read fails. */
export class LastValues<T extends object> {
  private readonly clock: Clock;
  private readonly capacity: number;
  private readonly entries = new Map<string, { readonly value: T; readonly atMs: number }>();

  constructor(clock: Clock, capacity: number) {
    this.clock = clock;
    this.capacity = capacity;
  }

  /** Stores and returns `current`. Without it, returns the last value with its age. */
  update(key: string, current: T | undefined): (T & Aged) | null {
    const nowMs = this.clock.monotonicMs();
    if (current === undefined) {
      const last = this.entries.get(key);
      return last === undefined ? null : { ageMs: Math.round(nowMs - last.atMs), ...last.value };
    }
    this.entries.delete(key);
    this.entries.set(key, { value: current, atMs: nowMs });
    const [oldest = key] = this.entries.keys();
    if (this.entries.size > this.capacity) this.entries.delete(oldest);
    return current;
  }
}
