import { performance } from 'node:perf_hooks';
import { clearInterval, clearTimeout, setInterval, setTimeout } from 'node:timers';
import { scheduler } from 'node:timers/promises';
import type { Env } from '../env.ts';
import { isFakeTimer } from '../fake-timers.ts';
import { timersUpon } from './node-timers.ts';

/** Test runners may fake the clock before the first file is loaded. */
const nowMs = String(Date.now).includes('[native code]')
  ? Date.now
  : () => Math.floor(performance.timeOrigin + performance.now());

/** A timer for a process in which Sinon or node:test replaced the functions of `node:timers` before this import. */
class SchedulerTimer {
  private readonly cancellation = new AbortController();
  private ref = true;

  constructor(action: () => void, delayMs: number, repeats: boolean) {
    // Start after the caller has had the chance to call `unref`.
    void Promise.resolve().then(() => this.run(action, delayMs, repeats));
  }

  unref(): void {
    this.ref = false;
  }

  cancel(): void {
    this.cancellation.abort();
  }

  private async run(action: () => void, delayMs: number, repeats: boolean): Promise<void> {
    const { signal } = this.cancellation;
    // node:test replaces `scheduler.wait`, but not the method of the prototype.
    const { wait } = Object.getPrototypeOf(scheduler) as typeof scheduler;
    const options = { signal, ref: this.ref };
    do {
      await wait.call(scheduler, delayMs, options).catch((error: unknown) => {
        if (!signal.aborted) throw error;
      });
      if (signal.aborted) return;
      action();
    } while (repeats);
  }
}

/**
 * A clock and timers that keep running when a test fakes the global ones, so that servers keep responding.
 */
export const unfakedTime: Pick<Env, 'clock' | 'timers'> = {
  clock: { nowMs, monotonicMs: () => performance.now() },
  timers: [setTimeout, clearTimeout, setInterval, clearInterval].some(isFakeTimer)
    ? timersUpon<SchedulerTimer>({
        setTimeout: (action, delayMs) => new SchedulerTimer(action, delayMs, false),
        clearTimeout: (timer) => timer.cancel(),
        setInterval: (action, intervalMs) => new SchedulerTimer(action, intervalMs, true),
        clearInterval: (timer) => timer.cancel(),
        performance,
      })
    : timersUpon<NodeJS.Timeout>({ setTimeout, clearTimeout, setInterval, clearInterval, performance }),
};
