import type { Env } from '../../../env/env.ts';
import type { Timer } from '../../../env/timers.ts';

/** After the timeout each step still gets this long, because the coordinator may have recovered during a handler. */
const MIN_WAIT_MS = 400;

/** Limits the total time that `stop` waits for the coordinator. The time that handlers work does not count. */
export class StopTimeout {
  private readonly env: Env;
  /** Starts the timer of each wait that began before `stop`. */
  private readonly earlyWaits = new Set<() => void>();
  /** Undefined until `stop`. */
  private timeoutMs: number | undefined;
  private waitedMs = 0;

  constructor(env: Env) {
    this.env = env;
  }

  start(timeoutMs: number): void {
    this.timeoutMs = timeoutMs;
    for (const startTimer of this.earlyWaits) startTimer();
  }

  /** Grants the whole timeout again, after a successful commit. */
  reset(): void {
    this.waitedMs = 0;
  }

  /** Settles like `wait`, or resolves to undefined when the time is up. */
  limit<T>(wait: Promise<T>): Promise<T | undefined> {
    const { clock, timers } = this.env;
    let timer: Timer | undefined;
    let sinceMs: number | undefined;
    let expire: (value: undefined) => void;
    const startTimer = (): void => {
      sinceMs = clock.monotonicMs() - this.waitedMs;
      const leftMs = (this.timeoutMs ?? 0) - this.waitedMs;
      timer = timers.after(Math.max(MIN_WAIT_MS, leftMs), () => expire(undefined));
    };
    if (this.timeoutMs === undefined) this.earlyWaits.add(startTimer);
    else startTimer();
    return new Promise<T | undefined>((resolve, reject) => {
      expire = resolve;
      wait.then(resolve, reject);
    }).finally(() => {
      this.earlyWaits.delete(startTimer);
      timer?.cancel();
      if (sinceMs !== undefined) this.waitedMs = Math.max(this.waitedMs, clock.monotonicMs() - sinceMs);
    });
  }
}
