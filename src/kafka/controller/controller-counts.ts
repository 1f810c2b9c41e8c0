import { Summary } from '../../base/summary.ts';
import type { Clock } from '../../env/clock.ts';

/** Controller metrics, accumulated over all of this broker's terms. */
export class ControllerCounts {
  uncleanElections = 0;
  electionsWithoutAllReplicas = 0;
  /** Time from a broker change notification until the resulting leader elections finish. */
  readonly electionMs = new Summary();
  readonly #clock: Clock;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Returns a function to call when the elections finish. */
  beginElections(): () => void {
    const beganMs = this.#clock.monotonicMs();
    return () => this.electionMs.add(this.#clock.monotonicMs() - beganMs);
  }
}
