/** How a rate is sampled: over `samples` windows of `windowMs` each. */
export interface SampleWindows {
  readonly samples: number;
  readonly windowMs: number;
}

interface Sample {
  startMs: number;
  lastMs: number;
  sum: number;
}

/**
 * A per-second rate over a sliding window of samples (`SimpleRate` in Apache's metrics). A sample collects
 * the values within its window, and expires after the length of all windows without additions. The sum is
 * divided by the time since the oldest sample started, but at least one window, so the first value does not
 * look like a burst.
 */
export class SampledRate {
  readonly #windows: SampleWindows;
  /**
   * Oldest first. At most one more than the number of windows, for the sample that overlaps the oldest
   * window.
   */
  #samples: Sample[] = [];

  constructor(windows: SampleWindows) {
    this.#windows = windows;
  }

  record(amount: number, nowMs: number): void {
    const newest = this.#samples.at(-1);
    if (newest !== undefined && nowMs - newest.startMs < this.#windows.windowMs) {
      newest.sum += amount;
      newest.lastMs = nowMs;
      return;
    }
    if (this.#samples.length > this.#windows.samples) this.#samples.shift();
    this.#samples.push({ startMs: nowMs, lastMs: nowMs, sum: amount });
  }

  perSecond(nowMs: number): number {
    const { samples, windowMs } = this.#windows;
    this.#samples = this.#samples.filter(({ lastMs }) => nowMs - lastMs < samples * windowMs);
    const [oldest] = this.#samples;
    if (oldest === undefined) return 0;
    const sum = this.#samples.reduce((total, sample) => total + sample.sum, 0);
    return sum / (Math.max(nowMs - oldest.startMs, windowMs) / 1000);
  }
}
