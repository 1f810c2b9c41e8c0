import type { Timer, Timers } from './timers.ts';

const FIRST_REPORT_MS = 1000;
const INTERVAL_MS = 5000;

/** Calls `report` when a wait has lasted a second, and then every five seconds until it is cancelled. */
export function reportSlowWait(timers: Timers, report: () => void): Pick<Timer, 'cancel'> {
  let timer = timers.after(FIRST_REPORT_MS, () => {
    timer = timers.every(INTERVAL_MS, report);
    report();
  });
  return { cancel: () => timer.cancel() };
}
