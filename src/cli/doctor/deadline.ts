import { completesWithin } from '../../base/within.ts';
import type { Env } from '../../env/env.ts';
import type { Net } from '../../env/net.ts';
import type { Timer, Timers } from '../../env/timers.ts';

/**
 * Returns whether `work` completes within `limitMs`. Then cancels its timers and closes its connections, so that
 * unfinished work does not keep the process alive.
 */
export async function runWithDeadline(
  env: Env,
  limitMs: number,
  work: (env: Env) => Promise<unknown>,
): Promise<boolean> {
  const endMs = env.clock.monotonicMs() + limitMs;
  const resources: Timer[] = [];
  let hasEnded = false;
  const track = (resource: Timer): Timer => {
    if (hasEnded) resource.cancel();
    else resources.push(resource);
    return resource;
  };
  const timers: Timers = {
    after: (...args) => track(env.timers.after(...args)),
    every: (...args) => track(env.timers.every(...args)),
    soon: (action) => env.timers.soon(action),
  };
  const net: Net = {
    listen: (options, accept) => env.net.listen(options, accept),
    resolve: (host) => env.net.resolve(host),
    reverse: async (address) => env.net.reverse?.(address),
    hostname: () => env.net.hostname(),
    async connect(options) {
      const leftMs = Math.max(1, Math.ceil(endMs - env.clock.monotonicMs()));
      const connection = await env.net.connect({
        ...options,
        timeoutMs: Math.min(options.timeoutMs ?? leftMs, leftMs),
      });
      track({ cancel: () => connection.destroy() });
      return connection;
    },
  };
  try {
    return await completesWithin(env.timers, limitMs, work({ ...env, timers, net }));
  } finally {
    hasEnded = true;
    for (const resource of resources) resource.cancel();
  }
}
