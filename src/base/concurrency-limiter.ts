import { Fifo } from './fifo.ts';

/** Limits how many tasks run at once. The others wait in FIFO order. */
export class ConcurrencyLimiter {
  private free: number;
  private readonly waiting = new Fifo<() => void>();

  constructor(count: number) {
    this.free = count;
  }

  /** The number of tasks that wait for a slot. */
  get backlog(): number {
    return this.waiting.length;
  }

  get isFull(): boolean {
    return this.free === 0;
  }

  async run<T>(work: () => Promise<T>): Promise<T> {
    if (this.free > 0) this.free -= 1;
    else await new Promise<void>((resolve) => this.waiting.push(resolve));
    try {
      return await work();
    } finally {
      this.leave();
    }
  }

  /**
   * Calls `begin` when a slot is free, synchronously if one is free now. Release the slot with
   * {@link ConcurrencyLimiter.leave}.
   */
  enter(begin: () => void): void {
    if (this.free === 0) {
      this.waiting.push(begin);
      return;
    }
    this.free -= 1;
    begin();
  }

  leave(): void {
    const next = this.waiting.shift();
    if (next === undefined) this.free += 1;
    else next();
  }
}

/**
 * Like `Promise.all(items.map(work))`, but runs `count` items at a time, in order. Items start lazily, so a
 * long list does not block the event loop. After a failure no new item starts, and the error is thrown once
 * the running ones finish.
 */
export async function mapConcurrently<T, R>(
  items: readonly T[],
  count: number,
  work: (item: T) => Promise<R>,
): Promise<R[]> {
  const results = new Array<R>(items.length);
  const errors: unknown[] = [];
  const queue = items.entries();
  const worker = async (): Promise<void> => {
    try {
      for (const [index, item] of queue) {
        if (errors.length > 0) return;
        results[index] = await work(item);
      }
    } catch (error) {
      errors.push(error);
    }
  };
  await Promise.all(Array.from({ length: Math.min(count, items.length) }, worker));
  if (errors.length > 0) throw errors[0];
  return results;
}
