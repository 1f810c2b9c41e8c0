import type { Clock } from '../../../env/clock.ts';

/** Measures for how long the records of one log directory have waited for its disk without any sync completing. */
export class SyncProgress {
  private readonly clock: Clock;
  private running = 0;
  private sinceMs = 0;

  constructor(clock: Clock) {
    this.clock = clock;
  }

  /** 0 while no sync is running. */
  get stalledMs(): number {
    return this.running === 0 ? 0 : this.clock.monotonicMs() - this.sinceMs;
  }

  async during<T>(sync: () => Promise<T>): Promise<T> {
    if (this.running++ === 0) this.sinceMs = this.clock.monotonicMs();
    try {
      return await sync();
    } finally {
      this.running -= 1;
      this.sinceMs = this.clock.monotonicMs();
    }
  }
}
