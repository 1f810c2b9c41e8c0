import type { Clock } from '../../env/clock.ts';
import type { Timer, Timers } from '../../env/timers.ts';
import type { SessionTracker } from './session-tracker.ts';

export interface SessionExpiryOptions {
  clock: Clock;
  timers: Timers;
  tracker: SessionTracker;
  tickMs: number;
  /** The time of these is up; each is told once. */
  expired(sessionIds: readonly bigint[]): void;
}

/**
 * Looks whose time is up. Departs from 3.9 (SessionTrackerImpl), where a server that has stood still ends the sessions
 * of clients that have pinged all the time: their pings wait in its sockets, or at followers, which tell of them when
 * they are asked. Here it listens for a tick first.
 *
 *     watching  --most of a tick has passed without a look--> listening
 *     listening --a tick without that--> watching
 */
export class SessionExpiry {
  private readonly options: SessionExpiryOptions;
  private timer: Timer | undefined;
  private leaps: Timer | undefined;
  private lastCheckMs = 0;
  private graceUntilMs = Number.NEGATIVE_INFINITY;
  private isStopped = false;

  constructor(options: SessionExpiryOptions) {
    this.options = options;
  }

  start(): void {
    const { clock, timers, tracker, tickMs } = this.options;
    const nowMs = clock.monotonicMs();
    this.lastCheckMs = nowMs;
    // A leap is no standstill: all who live have been heard before the next look.
    this.leaps ??= timers.onLeap?.('signs', () => {
      this.lastCheckMs = clock.monotonicMs();
    });
    const waitMs = Math.max(tracker.msToNextExpiry(nowMs), this.graceUntilMs - nowMs);
    // Often enough to notice when nobody was here.
    this.timer = timers.after(Math.max(1, Math.ceil(Math.min(waitMs, tickMs / 2))), () => this.check());
  }

  stop(): void {
    this.isStopped = true;
    this.timer?.cancel();
    this.leaps?.cancel();
  }

  private check(): void {
    const { clock, timers, tickMs } = this.options;
    const nowMs = clock.monotonicMs();
    if (nowMs - this.lastCheckMs > tickMs * 0.75) this.graceUntilMs = nowMs + tickMs;
    if (nowMs < this.graceUntilMs) {
      this.start();
      return;
    }
    // What has come by now is read first.
    timers.soon(() => {
      if (this.isStopped) return;
      this.expire();
      this.start();
    });
  }

  private expire(): void {
    const { clock, tracker, expired } = this.options;
    const sessionIds = tracker.expire(clock.monotonicMs());
    if (sessionIds.length > 0) expired(sessionIds);
  }
}
