import type { Env } from '../env/env.ts';
import type { Timer } from '../env/timers.ts';
import { OutageLog } from './outage-log.ts';

const CHECK_INTERVAL_MS = 1000;
/** Later than the timeouts of 10 s with which many subcommands end, because their error says the same. */
export const STALL_WARNING_MS = 12_000;

/** A connection attempt or request that has no response yet. */
export interface Pending {
  /** The same object at each check, until the operation ends. */
  readonly id: object;
  stalled(): void;
  /** Called only after `stalled`, also if the operation has failed. */
  ended?(): void;
}

/**
 * Notices operations that stay pending for `limitMs`, long before they time out. It runs only in commands, where a
 * person waits. It counts checks instead of reading the clock, so that a suspended process reports nothing.
 */
export function watchForStalls(
  { timers, waitLog }: Env,
  limitMs: number,
  list: () => readonly Pending[],
): Timer | undefined {
  if (waitLog === undefined) return undefined;
  const limit = Math.ceil(limitMs / CHECK_INTERVAL_MS);
  const seen = new Map<object, { readonly pending: Pending; readonly checks: number }>();
  const endAllBut = (current: readonly Pending[]): void => {
    const ids = new Set(current.map(({ id }) => id));
    for (const [id, { pending, checks }] of seen) {
      if (ids.has(id)) continue;
      seen.delete(id);
      if (checks >= limit) pending.ended?.();
    }
  };
  const check = (): void => {
    const current = list();
    endAllBut(current);
    for (const pending of current) {
      const checks = (seen.get(pending.id)?.checks ?? 0) + 1;
      seen.set(pending.id, { pending, checks });
      if (checks === limit) pending.stalled();
    }
  };
  const timer = timers.every(CHECK_INTERVAL_MS, check, { inBackground: true });
  return {
    cancel(): void {
      timer.cancel();
      // A command often ends right after the response that it waited for.
      endAllBut(list());
    },
  };
}

/** Returns `response`. In a command, it also reports that `server` is late with it, and its arrival. */
export function reportingStall<T>(env: Env, server: string, response: Promise<T>): Promise<T> {
  if (env.waitLog === undefined) return response;
  const outages = new OutageLog(env);
  const cause = "no response to a request: check the URL and the server's log";
  const stalled = (): void => outages.waiting(server, cause, STALL_WARNING_MS);
  const watch = watchForStalls(env, STALL_WARNING_MS, () => [{ id: response, stalled }]);
  return response
    .finally(() => watch?.cancel())
    .then((value) => {
      outages.connected(server);
      return value;
    });
}
