import { performance } from 'node:perf_hooks';
import { clearInterval, clearTimeout, setInterval, setTimeout } from 'node:timers';
import type { Env } from '../env.ts';
import { timersUpon } from './node-timers.ts';

/** Test runners may fake the clock before the first file is loaded. */
const nowMs = String(Date.now).includes('[native code]')
  ? Date.now
  : () => Math.floor(performance.timeOrigin + performance.now());

/**
 * A clock and timers that keep running when a test fakes the global ones, so that servers keep responding.
 */
export const unfakedTime: Pick<Env, 'clock' | 'timers'> = {
  clock: { nowMs, monotonicMs: () => performance.now() },
  timers: timersUpon({ setTimeout, clearTimeout, setInterval, clearInterval, performance }),
};
