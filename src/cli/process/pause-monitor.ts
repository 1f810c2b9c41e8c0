import type { Env } from '../../env/env.ts';

const LOOK_EVERY_MS = 1000;
/** Shorter ones cost no session and no leadership. */
const WORTH_A_WORD_MS = 2000;

/**
 * Says in the log when this process has stood still. Otherwise its own lines are about others that do not answer, though
 * it was this one that others have taken for dead.
 */
export function reportStandstills(env: Env): void {
  let lastMs = env.clock.monotonicMs();
  env.timers.every(LOOK_EVERY_MS, () => {
    const nowMs = env.clock.monotonicMs();
    const stoodStillMs = Math.round(nowMs - lastMs - LOOK_EVERY_MS);
    lastMs = nowMs;
    if (stoodStillMs < WORTH_A_WORD_MS) return;
    env.log.warn(
      'this process stood still, and others may have taken it for dead: was it stopped, or is its machine short of memory or processors?',
      { stoodStillMs },
    );
  });
}
