import type { Timer, Timers } from '../env/timers.ts';

/** Whether `work` completes within `timeoutMs`. Rejects if it fails in that time. Late work is not canceled. */
export async function completesWithin(
  timers: Timers,
  timeoutMs: number,
  work: Promise<unknown>,
): Promise<boolean> {
  let timer: Timer | undefined;
  const timeout = new Promise<boolean>((resolve) => {
    timer = timers.after(timeoutMs, () => resolve(false));
  });
  try {
    return await Promise.race([work.then(() => true), timeout]);
  } finally {
    timer?.cancel();
  }
}
