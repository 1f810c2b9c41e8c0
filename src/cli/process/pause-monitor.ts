import type { Env } from '../../env/env.ts';

const CHECK_INTERVAL_MS = 1000;
/** Shorter pauses cause no session expiry or loss of leadership. */
const WARN_THRESHOLD_MS = 2000;

/**
 * Logs a warning after this process was paused. Otherwise its log would blame unresponsive peers for timeouts
 * that it caused itself.
 */
export function startPauseMonitor(env: Env): void {
  let lastMs = env.clock.monotonicMs();
  env.timers.every(CHECK_INTERVAL_MS, () => {
    const nowMs = env.clock.monotonicMs();
    const stoodStillMs = Math.round(nowMs - lastMs - CHECK_INTERVAL_MS);
    lastMs = nowMs;
    if (stoodStillMs < WARN_THRESHOLD_MS) return;
    env.log.warn(
      'process pause detected, sessions may have expired: check whether the process was suspended or the host is short of memory or CPU',
      { stoodStillMs },
    );
  });
}
