import type { Env } from '../../env/env.ts';

/** Shorter pauses are accumulated. */
const MIN_PAUSE_MS = 2;

/**
 * Limits a loop to about `target` items per second (`ThroughputThrottler`). A negative target disables the
 * limit.
 */
export class ThroughputThrottler {
  private readonly env: Env;
  private readonly target: number;
  private readonly startMs: number;
  private deficitMs = 0;

  constructor(env: Env, target: number) {
    this.env = env;
    this.target = target;
    this.startMs = env.clock.nowMs();
  }

  shouldThrottle(amountSoFar: number, nowMs: number): boolean {
    if (this.target < 0) return false;
    const elapsedSeconds = (nowMs - this.startMs) / 1000;
    return elapsedSeconds > 0 && amountSoFar / elapsedSeconds > this.target;
  }

  /** Waits for one item's share of time. With a target of 0, waits until `signal` is aborted. */
  async throttle(signal: AbortSignal): Promise<void> {
    if (this.target > 0) this.deficitMs += 1000 / this.target;
    const pauseMs = this.target === 0 ? 2 ** 31 - 1 : this.deficitMs;
    if (pauseMs < MIN_PAUSE_MS) return;
    const startedMs = this.env.clock.monotonicMs();
    await new Promise<void>((resolve) => {
      const end = () => {
        timer.cancel();
        signal.removeEventListener('abort', end);
        resolve();
      };
      const timer = this.env.timers.after(pauseMs, end);
      signal.addEventListener('abort', end);
    });
    // Timers usually fire late, so credit the extra time to the next pause.
    this.deficitMs = Math.min(0, this.deficitMs - (this.env.clock.monotonicMs() - startedMs));
  }
}
