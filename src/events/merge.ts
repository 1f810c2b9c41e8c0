import type { ClusterEvent } from './event.ts';

/** Merges the events of several servers by time. Each list keeps its order, even if its server's clock jumped. */
export function mergeEvents(lists: readonly (readonly ClusterEvent[])[]): ClusterEvent[] {
  const timed = lists.flatMap((events) => {
    let timeMs = Number.NEGATIVE_INFINITY;
    return events.map((event) => {
      timeMs = Math.max(timeMs, event.timeMs);
      return { timeMs, event };
    });
  });
  return timed.sort((a, b) => a.timeMs - b.timeMs).map(({ event }) => event);
}
