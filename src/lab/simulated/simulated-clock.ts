import { assert } from '../../base/assert.ts';
import type { Clock } from '../../env/clock.ts';
import { EventQueue } from '../../env/sim/event-queue.ts';
import type { Timer, Timers } from '../../env/timers.ts';

/** A shorter delay could be lost in rounding, so that a timer for the rest of a wait would repeat forever. */
const MIN_DELAY_MS = 0.001;
/** Code that never waits takes a millisecond for this many turns, so that it cannot keep timeouts from firing. */
const BUSY_TURNS_PER_MS = 2000;
/** A canceled timer would otherwise stay in memory until it is due. */
const CANCELLATIONS_PER_CLEANUP = 256;

/** Calls `action` after the pending promise reactions have run, like `setImmediate`. */
export type NextTurn = (action: () => void) => void;

/**
 * A clock that advances only up to a limit, and its timers. Unlike in a test's `Simulation`, work that needs no time
 * also runs while the clock is paused, so a paused cluster responds to the console.
 */
export class SimulatedClock implements Clock, Timers {
  /** Called before each timer, also during a skip. */
  beforeTurn: (() => void) | undefined;
  private readonly queue = new EventQueue();
  /** The callers of `whenSettled`, earliest first. */
  private readonly waiting: { readonly atMs: number; run(): void }[] = [];
  private readonly epochMs: number;
  private readonly nextTurn: NextTurn;
  private elapsedMs = 0;
  private limitMs = 0;
  private isTurnDue = false;
  private busyTurns = 0;
  private cancellations = 0;

  constructor(epochMs: number, nextTurn: NextTurn) {
    this.epochMs = epochMs;
    this.nextTurn = nextTurn;
  }

  /** Whether everything up to the limit has run. */
  get isIdle(): boolean {
    return !this.isTurnDue;
  }

  nowMs(): number {
    return Math.floor(this.epochMs + this.elapsedMs);
  }

  monotonicMs(): number {
    return this.elapsedMs;
  }

  /** Replaces the limit: the clock advances by `ms` from now, as fast as the timers' actions run. */
  runFor(ms: number): void {
    this.limitMs = this.elapsedMs + ms;
    this.wake();
  }

  /**
   * Runs `action` once the clock has reached `atMs`, even beyond the limit, and no timer is due. The time alone
   * identifies such a point, so a replay can find it again.
   */
  whenSettled<T>(action: () => T | Promise<T>, atMs = this.elapsedMs): Promise<T> {
    this.wake();
    return new Promise<void>((run) => {
      this.waiting.splice(this.waiting.findLastIndex((each) => each.atMs <= atMs) + 1, 0, { atMs, run });
    }).then(action);
  }

  after(delayMs: number, action: () => void): Timer {
    assert(delayMs >= 0, 'a timer delay must not be negative');
    const atMs = this.elapsedMs + (delayMs === 0 ? 0 : Math.max(delayMs, MIN_DELAY_MS));
    let pending: (() => void) | undefined = action;
    const event = this.queue.push(atMs, 'timer', () => pending?.());
    this.wake();
    return {
      cancel: () => {
        event.cancel();
        // The action may refer to a whole cluster that a reset has replaced.
        pending = undefined;
        if (++this.cancellations % CANCELLATIONS_PER_CLEANUP === 0) this.queue.dropCancelled();
      },
    };
  }

  every(intervalMs: number, action: () => void): Timer {
    const again = (): void => {
      timer = this.after(intervalMs, again);
      action();
    };
    let timer = this.after(intervalMs, again);
    return { cancel: () => timer.cancel() };
  }

  soon(action: () => void): void {
    this.queue.push(this.elapsedMs, 'soon', action);
    this.wake();
  }

  private wake(): void {
    if (this.isTurnDue) return;
    this.isTurnDue = true;
    this.nextTurn(this.turn);
  }

  private readonly turn = (): void => {
    this.isTurnDue = false;
    this.beforeTurn?.();
    const event = this.queue.peek();
    const limitMs = Math.max(this.waiting[0]?.atMs ?? this.limitMs, this.elapsedMs);
    if (event === undefined || event.atMs > limitMs) {
      if (Number.isFinite(limitMs)) this.moveTo(limitMs);
      if (this.waiting.length > 0) this.wake();
      this.waiting.shift()?.run();
      return;
    }
    this.queue.pop();
    if (event.atMs > this.elapsedMs) this.moveTo(event.atMs);
    else if (++this.busyTurns === BUSY_TURNS_PER_MS) this.moveTo(this.elapsedMs + 1);
    // Before the action, so that the clock survives its exception.
    this.wake();
    event.action();
  };

  private moveTo(elapsedMs: number): void {
    this.elapsedMs = elapsedMs;
    this.busyTurns = 0;
  }
}
