import type { Backlog } from './backlog.ts';

/**
 * The backlogs that may have a job to start, the longest waiting first. It is a linked list, because a backlog moves
 * to the end for every record, and a Set would allocate for that and scan its deleted entries.
 */
export class BacklogQueue<K, V> {
  private first: Backlog<K, V> | undefined;
  private last: Backlog<K, V> | undefined;

  get isEmpty(): boolean {
    return this.first === undefined;
  }

  /** Appends a backlog, unless it is queued already. */
  add(backlog: Backlog<K, V>): void {
    if (backlog.ahead !== undefined || backlog === this.first) return;
    backlog.ahead = this.last;
    if (this.last === undefined) this.first = backlog;
    else this.last.behind = backlog;
    this.last = backlog;
  }

  /**
   * Picks the backlog with the fewest running calls, so that a slow partition cannot take all of them. Removes
   * candidates without a job to start.
   */
  pick(): Backlog<K, V> | undefined {
    let best: Backlog<K, V> | undefined;
    for (let backlog = this.first; backlog !== undefined; ) {
      const { behind } = backlog;
      if (best === undefined || backlog.calls.length < best.calls.length) {
        if (backlog.next === undefined) this.remove(backlog);
        else if (backlog.calls.length === 0) return backlog;
        else best = backlog;
      }
      backlog = behind;
    }
    return best;
  }

  /** Moves a queued backlog to the end. */
  moveToEnd(backlog: Backlog<K, V>): void {
    this.remove(backlog);
    this.add(backlog);
  }

  private remove(backlog: Backlog<K, V>): void {
    const { ahead, behind } = backlog;
    if (ahead === undefined) this.first = behind;
    else ahead.behind = behind;
    if (behind === undefined) this.last = ahead;
    else behind.ahead = ahead;
    backlog.ahead = undefined;
    backlog.behind = undefined;
  }
}
