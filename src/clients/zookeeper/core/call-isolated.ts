import type { Env } from '../../../env/env.ts';

/**
 * Calls a user callback. If it throws, the error is rethrown in a later turn as an uncaught exception, and
 * the caller continues with the next watch or response.
 */
export function callIsolated(env: Env, call: () => void): void {
  try {
    call();
  } catch (error) {
    env.timers.soon(() => {
      throw error;
    });
  }
}
