import type { Env } from '../../../../env/env.ts';
import type { Timer } from '../../../../env/timers.ts';

const MAX_SLEEP_MS = 0x7fff_ffff;

/** A condition variable for the per-record path, where it is cheaper than a `Bell`. */
export class Sleepers {
  /** Called on every {@link wake}. */
  onWake: (() => void) | undefined;
  private readonly env: Env;
  private readonly all = new Set<() => void>();

  constructor(env: Env) {
    this.env = env;
  }

  /** Resolves with the next {@link wake}, or when the monotonic clock shows `endMs`; rejects with the signal's reason. */
  sleep(endMs: number, signal: AbortSignal | undefined): Promise<void> {
    return new Promise((resolve, reject) => {
      if (signal?.aborted === true) {
        reject(signal.reason);
        return;
      }
      const { timers, clock } = this.env;
      const leftMs = endMs - clock.monotonicMs();
      const done = (): void => {
        this.all.delete(done);
        timer.cancel();
        signal?.removeEventListener('abort', onAbort);
        resolve();
      };
      const onAbort = (): void => {
        reject(signal?.reason);
        done();
      };
      // This timer keeps the process alive during a wait, because background fetches do not.
      const timer = timers.after(Math.min(MAX_SLEEP_MS, Math.max(0, Math.ceil(leftMs))), done);
      signal?.addEventListener('abort', onAbort, { once: true });
      this.all.add(done);
    });
  }

  wake(): void {
    this.onWake?.();
    for (const sleeper of [...this.all]) sleeper();
  }
}

/** Schedules a callback that starts pending work. Concurrent requests are coalesced. */
export class Driver {
  private readonly env: Env;
  private readonly look: () => void;
  private isDue = false;
  private stopped = false;
  private timer: Timer | undefined;
  private atMs = Number.POSITIVE_INFINITY;

  /** `look` starts the work that is due, and schedules another call for work that is not due yet. */
  constructor(env: Env, look: () => void) {
    this.env = env;
    this.look = look;
  }

  /** Schedules the callback in a microtask. */
  drive(): void {
    if (this.isDue) return;
    this.isDue = true;
    void Promise.resolve().then(() => {
      this.isDue = false;
      if (!this.stopped) this.look();
    });
  }

  driveIn(delayMs: number): void {
    const { clock, timers } = this.env;
    const atMs = clock.monotonicMs() + delayMs;
    if (atMs >= this.atMs || this.stopped) return;
    this.timer?.cancel();
    this.atMs = atMs;
    const drive = (): void => {
      this.atMs = Number.POSITIVE_INFINITY;
      this.drive();
    };
    this.timer = timers.after(Math.max(1, Math.ceil(delayMs)), drive, { inBackground: true });
  }

  stop(): void {
    this.stopped = true;
    this.timer?.cancel();
  }
}
