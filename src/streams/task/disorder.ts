/** Far more than a queue holds, so that no queued record is forgotten. */
const RECORDS_PER_PERIOD = 10_000;
/** A period also ends after this time, once the task has caught up. */
const PERIOD_MS = 1000;

/** Measures how far the recent timestamps of a partition were behind earlier ones. */
export class Disorder {
  /** The largest distance in this period and the previous one. */
  ms = 0;
  /** The highest timestamp, or -1. */
  newest = -1;
  private largestInPeriod = 0;
  private count = 0;
  private startedAt = -Infinity;

  observe(timestamp: number): void {
    if (++this.count > RECORDS_PER_PERIOD) this.startPeriod();
    if (timestamp >= this.newest) this.newest = timestamp;
    else if (timestamp >= 0) {
      this.largestInPeriod = Math.max(this.largestInPeriod, this.newest - timestamp);
      this.ms = Math.max(this.ms, this.largestInPeriod);
    }
  }

  /** Call it when records arrive after all earlier ones were processed. */
  resume(now: number): void {
    if (now < this.startedAt + PERIOD_MS) return;
    if (now >= this.startedAt + 2 * PERIOD_MS) this.largestInPeriod = 0;
    this.startedAt = now;
    this.startPeriod();
  }

  private startPeriod(): void {
    this.ms = this.largestInPeriod;
    this.largestInPeriod = 0;
    this.count = 0;
  }
}
