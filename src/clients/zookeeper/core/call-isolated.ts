import type { Env } from '../../../env/env.ts';

/**
 * Calls what a user has given. An error of it is thrown in a turn of its own, for the process to hear of as of any
 * that nobody catches; the caller goes on: the next watch is told, the next answer read.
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
