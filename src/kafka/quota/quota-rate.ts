import type { SampleWindows } from './sampled-rate.ts';

interface Sample {
  startMs: number;
  lastMs: number;
  sum: number;
}

/**
 * A client's usage per second (`Rate` in Apache's metrics, 3.9). Unlike `SampledRate`, it divides by at least
 * the length of all windows but one, so a quiet client may burst that much. The samples form a ring, and
 * expired ones are reset in place like Apache's, because their start times affect throttle times. Times are
 * whole milliseconds.
 */
export class QuotaRate {
  readonly #windows: SampleWindows;
  readonly #samples: Sample[] = [];
  #current = 0;

  constructor(windows: SampleWindows) {
    this.#windows = windows;
  }

  /** A negative amount undoes an earlier recording. */
  record(amount: number, nowMs: number): void {
    let sample = this.#samples[this.#current];
    if (sample === undefined || nowMs - sample.startMs >= this.#windows.windowMs) {
      if (sample !== undefined) this.#current = (this.#current + 1) % (this.#windows.samples + 1);
      sample = { startMs: nowMs, lastMs: nowMs, sum: 0 };
      this.#samples[this.#current] = sample;
    }
    sample.sum += amount;
    sample.lastMs = nowMs;
  }

  /**
   * How long the client must pause to get back to `perSecond`. 0 within the quota; infinite if a quota of 0
   * is exceeded.
   */
  excessMs(perSecond: number, nowMs: number): number {
    const { samples, windowMs } = this.#windows;
    let sum = 0;
    let oldestMs = nowMs;
    for (const sample of this.#samples) {
      if (nowMs - sample.lastMs >= samples * windowMs) {
        sample.startMs = nowMs;
        sample.lastMs = nowMs;
        sample.sum = 0;
      }
      sum += sample.sum;
      oldestMs = Math.min(oldestMs, sample.startMs);
    }
    const missingWindows = Math.max(0, samples - 1 - Math.floor((nowMs - oldestMs) / windowMs));
    const spanMs = Math.max(1, nowMs - oldestMs + missingWindows * windowMs);
    const rate = sum / (spanMs / 1000);
    return rate <= perSecond ? 0 : Math.max(0, Math.round(((rate - perSecond) / perSecond) * spanMs));
  }
}
