import { Summary } from '../../base/summary.ts';
import type { Clock } from '../../env/clock.ts';

/** What a broker counts for its metrics, over all its terms as the controller. */
export class ControllerCounts {
  uncleanElections = 0;
  /** From the news that brokers have come or gone until all partitions have their leaders. */
  readonly electionMs = new Summary();
  readonly #clock: Clock;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Returns what to call at their end. */
  beginElections(): () => void {
    const beganMs = this.#clock.monotonicMs();
    return () => this.electionMs.add(this.#clock.monotonicMs() - beganMs);
  }
}
