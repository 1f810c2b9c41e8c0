import type { Clock } from '../../src/env/clock.ts';
import type { Timer, Timers } from '../../src/env/timers.ts';
import { settle, turnsUntil } from './settle.ts';

interface Waiting {
  readonly atMs: number;
  readonly sequence: number;
  readonly action: () => void;
}

/** A manual clock whose timers fire while a test advances it. Fully synchronous. */
export class VirtualTime implements Clock, Timers {
  /** The offset of the wall clock from the monotonic clock. */
  readonly epochMs: number;
  private elapsedMs = 0;
  private sequence = 0;
  private readonly waiting = new Set<Waiting>();

  constructor(epochMs = Date.UTC(2024, 0, 1)) {
    this.epochMs = epochMs;
  }

  nowMs(): number {
    return this.epochMs + this.elapsedMs;
  }

  monotonicMs(): number {
    return this.elapsedMs;
  }

  after(delayMs: number, action: () => void): Timer {
    const entry = { atMs: this.elapsedMs + delayMs, sequence: this.sequence++, action };
    this.waiting.add(entry);
    return { cancel: () => this.waiting.delete(entry) };
  }

  every(intervalMs: number, action: () => void): Timer {
    let timer: Timer;
    const set = (): void => {
      timer = this.after(intervalMs, () => {
        set();
        action();
      });
    };
    set();
    return { cancel: () => timer.cancel() };
  }

  soon(action: () => void): void {
    this.after(0, action);
  }

  get timersSet(): number {
    return this.waiting.size;
  }

  /** Drops all timers, as when the process dies. */
  dropTimers(): void {
    this.waiting.clear();
  }

  /** Advances time while the process is paused, so that due timers fire late. */
  standStill(ms: number): void {
    this.elapsedMs += ms;
  }

  /** Advances time. Timers fire in order, each at its own time. */
  advance(ms: number): void {
    const endMs = this.elapsedMs + ms;
    for (;;) {
      let next: Waiting | undefined;
      for (const entry of this.waiting) {
        if (entry.atMs > endMs) continue;
        const sooner =
          next === undefined ||
          entry.atMs < next.atMs ||
          (entry.atMs === next.atMs && entry.sequence < next.sequence);
        if (sooner) next = entry;
      }
      if (next === undefined) break;
      this.waiting.delete(next);
      this.elapsedMs = Math.max(this.elapsedMs, next.atMs);
      next.action();
    }
    this.elapsedMs = endMs;
  }
}

/** The result of a promise that needs event loop turns but no time. */
export async function inTurns<T>(time: VirtualTime, promise: Promise<T>): Promise<T> {
  let isSettled = false;
  const mark = (): void => {
    isSettled = true;
  };
  promise.then(mark, mark);
  const turn = async (): Promise<void> => {
    await settle();
    time.advance(0);
  };
  await turnsUntil(
    'the promise settles. It has missed a wake-up, or needs time to pass',
    () => isSettled,
    turn,
  );
  return promise;
}
