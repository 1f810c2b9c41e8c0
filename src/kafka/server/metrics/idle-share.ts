/** Of two scrapers one may come just behind the other, and the time between them is then all spent on scraping. */
const MIN_SPAN_MS = 4000;

/** The share of the latest time in which the event loop was idle: since the last scrape, or an earlier one if that was just now. */
export class IdleShare {
  /** Before the first scrape, when the process began, which is where the real clock counts from. */
  private from = { atMs: 0, idleSeconds: 0 };
  private next = this.from;

  at(atMs: number, idleSeconds: number): number {
    if (atMs - this.next.atMs >= MIN_SPAN_MS) [this.from, this.next] = [this.next, { atMs, idleSeconds }];
    return Math.min(1, ((idleSeconds - this.from.idleSeconds) * 1000) / (atMs - this.from.atMs));
  }
}
