import type { Clock } from '../../../env/clock.ts';
import type { EventBody, EventServer } from '../../../events/event.ts';
import { EventHistory } from '../../../events/history.ts';

/** Readers within this interval share one observation. */
const MIN_INTERVAL_MS = 500;
/** After a longer gap, the time of a change is unknown, so the next observation counts as the first. */
const MAX_GAP_MS = 60_000;

export type RecordDerived = (server: EventServer, event: EventBody) => void;

/** Derives events from the differences between its observations. */
export interface Observer<Subject> {
  /** A longer minimum interval, for a large cluster. */
  readonly intervalMs?: number;
  /** Resolves to the reason if something could not be observed. */
  observe(subject: Subject, record: RecordDerived): Promise<string | undefined>;
  /** Makes the next observation record the whole state, and the end of whatever it no longer finds. */
  restart(): void;
}

/** The history of an observer. It has no timer: it observes only when a reader calls `update`. */
export class ObservedHistory<Subject> {
  readonly history: EventHistory;
  readonly #clock: Clock;
  readonly #observer: Observer<Subject>;
  #last: Promise<string | undefined> = Promise.resolve(undefined);
  #isObserving = false;
  #endedAtMs = Number.NEGATIVE_INFINITY;

  constructor(kind: EventServer['kind'], clock: Clock, observer: Observer<Subject>) {
    this.history = new EventHistory({ kind, id: -1 }, clock);
    this.#clock = clock;
    this.#observer = observer;
  }

  /** Resolves to the reason if the latest observation is incomplete. */
  update(subject: Subject): Promise<string | undefined> {
    const gapMs = this.#clock.monotonicMs() - this.#endedAtMs;
    const intervalMs = Math.max(MIN_INTERVAL_MS, this.#observer.intervalMs ?? 0);
    if (this.#isObserving || gapMs < intervalMs) return this.#last;
    if (gapMs > intervalMs + MAX_GAP_MS) this.#observer.restart();
    this.#isObserving = true;
    this.#last = this.#observer
      .observe(subject, (server, event) => this.history.record({ derived: true, ...event }, server))
      .finally(() => {
        this.#isObserving = false;
        this.#endedAtMs = this.#clock.monotonicMs();
      });
    return this.#last;
  }
}
