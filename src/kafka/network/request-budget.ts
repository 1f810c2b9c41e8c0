/**
 * Memory for the requests of all connections that are coming in, wait or are being answered: `queued.max.request.bytes`. A
 * request is counted as a whole once its length is known. As with Apache's `SimpleMemoryPool`, the last one may go beyond the
 * limit.
 */
export class RequestBudget {
  private readonly limitBytes: number;
  private takenBytes = 0;
  /** Those that want room, in order. */
  private readonly waiting = new Set<() => void>();

  /** Without a limit when it is not positive. */
  constructor(limitBytes: number) {
    this.limitBytes = limitBytes > 0 ? limitBytes : Number.POSITIVE_INFINITY;
  }

  get usedBytes(): number {
    return this.takenBytes;
  }

  /** When there is no room, `retry` is called once there is some; until then nothing more is to be read. */
  take(bytes: number, retry: () => void): boolean {
    if (this.takenBytes >= this.limitBytes) {
      this.waiting.add(retry);
      return false;
    }
    this.takenBytes += bytes;
    return true;
  }

  /** Counts a request that came as a whole before anybody could be asked. */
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

  /** Whoever waited is gone. */
  forget(retry: () => void): void {
    this.waiting.delete(retry);
  }
}
