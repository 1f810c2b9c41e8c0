/** A timer under way. Cancelling twice, or after it has fired, does nothing. */
export interface Timer {
  cancel(): void;
}

export interface TimerOptions {
  /** The process may end before: it is not there for this timer. Default false. */
  readonly inBackground?: true;
}

/**
 * The clock of a test can leap over hours, in which nobody has had a turn. What would have gone on all the while is made up for
 * in stages, each of which comes to rest before the next, and the first three before any timer that has become due:
 *
 * - `waited`: the program is not to blame for having done nothing.
 * - `signs`: who must be heard regularly gives a sign of life.
 * - `relays`: who hears of signs of life through others asks for them.
 * - `checks`: time has arrived where it was sent, and who looks for what has expired every now and then looks now.
 */
export type LeapStage = 'waited' | 'signs' | 'relays' | 'checks';

/** Deferred work. Callbacks run in a turn of their own, never inside the call that set them. */
export interface Timers {
  /** Runs `action` once, `delayMs` (>= 0) from now. */
  after(delayMs: number, action: () => void, options?: TimerOptions): Timer;
  /** Runs `action` every `intervalMs` until cancelled. */
  every(intervalMs: number, action: () => void, options?: TimerOptions): Timer;
  /** Runs `action` at the end of the current turn of the event loop, after the I/O events already waiting. */
  soon(action: () => void): void;
  /** Runs `action` at that stage of every leap, until cancelled. Absent where time does not leap. */
  onLeap?(stage: LeapStage, action: () => void): Timer;
}

/** The same timers, all of them in the background. */
export function inBackground(timers: Timers): Timers {
  const options = { inBackground: true } as const;
  return {
    after: (delayMs, action) => timers.after(delayMs, action, options),
    every: (intervalMs, action) => timers.every(intervalMs, action, options),
    soon: (action) => timers.soon(action),
  };
}

/** Several that are cancelled as one. */
export function together(...timers: readonly (Timer | undefined)[]): Timer {
  return {
    cancel: () => {
      for (const timer of timers) timer?.cancel();
    },
  };
}
