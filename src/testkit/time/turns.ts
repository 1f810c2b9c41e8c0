import { assert } from '../../base/assert.ts';
import type { LeapStage, Timer, TimerOptions, Timers } from '../../env/timers.ts';
import type { Activity } from './activity.ts';
import type { Timeline, TimerOwner } from './timeline.ts';

/**
 * The timers and deferred actions of one server or client.
 *
 *     running  <--freeze, thaw-->  frozen (due actions are queued)
 *     running, frozen  --end-->  ended (no action runs)
 */
export class Turns implements Timers, TimerOwner {
  readonly isClient: boolean;
  private readonly timeline: Timeline;
  private readonly activity: Activity;
  private readonly listeners = new Set<{ readonly stage: LeapStage; readonly action: () => void }>();
  private state: 'running' | 'frozen' | 'ended' = 'running';
  private held: (() => void)[] = [];

  constructor(timeline: Timeline, activity: Activity, isClient: boolean) {
    this.timeline = timeline;
    this.activity = activity;
    this.isClient = isClient;
  }

  get isRunning(): boolean {
    return this.state === 'running';
  }

  after(delayMs: number, action: () => void, options?: TimerOptions): Timer {
    // The timer may be canceled while its action is queued in a frozen machine.
    let isCancelled = false;
    const unlessCancelled = (): void => {
      if (!isCancelled) action();
    };
    const alarm =
      this.state === 'ended' ? undefined : this.timeline.set(this, delayMs, unlessCancelled, options);
    return {
      cancel: () => {
        isCancelled = true;
        alarm?.cancel();
      },
    };
  }

  /** Fires only once for all the intervals that a jump skips. */
  every(intervalMs: number, action: () => void, options?: TimerOptions): Timer {
    assert(intervalMs > 0, `timer interval ${intervalMs} must be positive`);
    const again = (): void => {
      timer = this.after(intervalMs, again, options);
      action();
    };
    let timer = this.after(intervalMs, again, options);
    return { cancel: () => timer.cancel() };
  }

  soon(action: () => void): void {
    this.activity.soon(() => this.take(action));
  }

  onLeap(stage: LeapStage, action: () => void): Timer {
    const listener = { stage, action };
    this.listeners.add(listener);
    return { cancel: () => void this.listeners.delete(listener) };
  }

  tell(stage: LeapStage): void {
    if (!this.isRunning) return;
    for (const listener of this.listeners) if (listener.stage === stage) listener.action();
  }

  take(action: () => void): void {
    if (this.state === 'running') action();
    else if (this.state === 'frozen') this.held.push(action);
  }

  freeze(): void {
    if (this.state === 'running') this.state = 'frozen';
  }

  thaw(): void {
    if (this.state !== 'frozen') return;
    this.state = 'running';
    for (const action of this.held.splice(0)) this.soon(action);
  }

  end(): void {
    this.state = 'ended';
    this.held = [];
    this.listeners.clear();
    for (const alarm of this.timeline.alarms) if (alarm.owner === this) this.timeline.cancel(alarm);
  }
}
