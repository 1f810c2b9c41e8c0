/** Runs so many pieces of work at a time; the others wait, in their order. */
export class ConcurrencyLimiter {
  private free: number;
  private readonly waiting: (() => void)[] = [];

  constructor(count: number) {
    this.free = count;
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

  /** Calls `begin` when there is a lane for it, at once if there is one now. Its work ends with {@link ConcurrencyLimiter.leave}. */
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
 * As `Promise.all(items.map(work))`, so many at a time and in their order: nothing is spent on an item before its turn, so
 * that thousands make no long turn. After a failure no more is begun, and it is thrown when the rest has ended.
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
