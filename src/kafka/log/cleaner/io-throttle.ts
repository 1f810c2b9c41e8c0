import type { Clock } from '../../../env/clock.ts';

/** A bytes-per-second limit shared by all callers. Returns how long each caller must wait. */
export class IoThrottle {
  private readonly clock: Clock;
  private readonly bytesPerSecond: number;
  /** When the bytes counted so far will have been paid for at the allowed rate. */
  private busyUntilMs = 0;

  constructor(clock: Clock, bytesPerSecond: number) {
    this.clock = clock;
    this.bytesPerSecond = bytesPerSecond;
  }

  /**
   * How long to wait after reading or writing `bytes`. A delay under a millisecond returns 0 and carries
   * over.
   */
  delayMs(bytes: number): number {
    const nowMs = this.clock.monotonicMs();
    this.busyUntilMs = Math.max(this.busyUntilMs, nowMs) + (bytes / this.bytesPerSecond) * 1000;
    const delayMs = this.busyUntilMs - nowMs;
    return delayMs < 1 ? 0 : delayMs;
  }
}
