import type { Env } from '../../env/env.ts';

const POLL_MS = 20;

/** Polls until `done` returns true. Resolves to false on timeout. */
export function waitUntil(env: Env, limitMs: number, done: () => boolean): Promise<boolean> {
  const deadlineMs = env.clock.monotonicMs() + limitMs;
  return new Promise((settle) => {
    const check = (): void => {
      if (done()) settle(true);
      else if (env.clock.monotonicMs() > deadlineMs) settle(false);
      else env.timers.after(POLL_MS, check);
    };
    check();
  });
}
