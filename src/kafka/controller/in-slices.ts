import type { Timers } from '../../env/timers.ts';

/** So many partitions or replicas take a few milliseconds, in code that is not compiled yet too. */
const SLICE = 400;

/**
 * Visits partitions or replicas in order, and lets the broker serve its clients after each slice of them. Only events change
 * what a term knows, and the next one waits for this one: nothing moves under the visitor.
 */
export async function inSlices<T>(
  { timers }: { readonly timers: Pick<Timers, 'soon'> },
  items: Iterable<T>,
  visit: (item: T, index: number) => unknown,
): Promise<void> {
  let count = 0;
  for (const item of items) {
    const visited = visit(item, count++);
    if (visited instanceof Promise) await visited;
    if (count % SLICE === 0) await new Promise<void>((resolve) => timers.soon(resolve));
  }
}
