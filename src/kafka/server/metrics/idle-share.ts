/** Minimum measurement interval. Between two back-to-back scrapes, all the time is spent on scraping. */
const MIN_SPAN_MS = 4000;

/** The event loop's idle ratio since the last scrape, or since an earlier one if the last was too recent. */
export class IdleShare {
  /** Initially the process start, which is the origin of the real monotonic clock. */
  private from = { atMs: 0, idleSeconds: 0 };
  private next = this.from;

  at(atMs: number, idleSeconds: number): number {
    if (atMs - this.next.atMs >= MIN_SPAN_MS) [this.from, this.next] = [this.next, { atMs, idleSeconds }];
    return Math.min(1, ((idleSeconds - this.from.idleSeconds) * 1000) / (atMs - this.from.atMs));
  }
}
