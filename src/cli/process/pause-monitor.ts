import type { Env } from '../../env/env.ts';

const CHECK_INTERVAL_MS = 1000;
/** Shorter ones cost no session and no leadership. */
const WARN_THRESHOLD_MS = 2000;

/**
 * Says in the log when this process has stood still. Otherwise its own lines are about others that do not answer, though
 * it was this one that others have taken for dead.
 */
export function startPauseMonitor(env: Env): void {
  let lastMs = env.clock.monotonicMs();
  env.timers.every(CHECK_INTERVAL_MS, () => {
    const nowMs = env.clock.monotonicMs();
    const stoodStillMs = Math.round(nowMs - lastMs - CHECK_INTERVAL_MS);
    lastMs = nowMs;
    if (stoodStillMs < WARN_THRESHOLD_MS) return;
    env.log.warn(
      'this process stood still, and others may have taken it for dead: was it stopped, or is its machine short of memory or processors?',
      { stoodStillMs },
    );
  });
}
