/**
 * Enforces `queued.max.request.bytes` over all requests being received, queued or handled. A request counts
 * in full once its length is known. As with Apache's `SimpleMemoryPool`, the last one may exceed the limit.
 */
export class RequestBudget {
  private readonly limitBytes: number;
  private takenBytes = 0;
  /** Callbacks waiting for memory, in order. */
  private readonly waiting = new Set<() => void>();

  /** A limit that is not positive means unlimited. */
  constructor(limitBytes: number) {
    this.limitBytes = limitBytes > 0 ? limitBytes : Number.POSITIVE_INFINITY;
  }

  get usedBytes(): number {
    return this.takenBytes;
  }

  /**
   * Reserves memory. If there is none, returns false and calls `retry` later; the caller must stop reading
   * until then.
   */
  take(bytes: number, retry: () => void): boolean {
    if (this.takenBytes >= this.limitBytes) {
      this.waiting.add(retry);
      return false;
    }
    this.takenBytes += bytes;
    return true;
  }

  /** Counts a request that arrived complete, before memory could be reserved. */
  add(bytes: number): void {
    this.takenBytes += bytes;
  }

  release(bytes: number): void {
    this.takenBytes -= bytes;
    for (const retry of this.waiting) {
      if (this.takenBytes >= this.limitBytes) return;
      this.waiting.delete(retry);
      retry();
    }
  }

  /** Cancels a waiting callback. */
  forget(retry: () => void): void {
    this.waiting.delete(retry);
  }
}
