import type { SampleWindows } from './sampled-rate.ts';

interface Sample {
  startMs: number;
  lastMs: number;
  sum: number;
}

/**
 * What a client uses per second (`Rate` of Apache's metrics, 3.9). Unlike `SampledRate` it divides by no less than the time of
 * all windows but one, so that a client that was quiet may use that much at once. The samples are a ring in which those that
 * expire begin anew where they stand, as Apache's do: their beginnings show in the throttle times. Times are whole milliseconds.
 */
export class QuotaRate {
  readonly #windows: SampleWindows;
  readonly #samples: Sample[] = [];
  #current = 0;

  constructor(windows: SampleWindows) {
    this.#windows = windows;
  }

  /** A negative amount takes back what was recorded. */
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

  /** How long nothing more may come for the rate to be `perSecond` again; 0 within it, infinite beyond a quota of 0. */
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
