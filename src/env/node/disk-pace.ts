/** The page cache takes so much faster than another thread could be told of it. */
const QUICK_BYTES = 128 * 1024;
/** Who waits so long for the disk may be waiting for much longer. */
const WAITING_MS = 50;
/** So long no write takes that was merely interrupted by other programs. */
const SLOW_MS = 100;
const REMEMBERED_MS = 30_000;

/**
 * Whether small writes to a device may be made on the main thread. The page cache takes one in microseconds, and handing
 * it to another thread costs more; but behind a device that has stalled it may take seconds. So they go to another thread
 * while anybody has been waiting for the device for some time, and for a while after a write that was slow. A stall that
 * comes without such a sign is waited for once, unless the device is distrusted.
 */
export class DiskPace {
  private readonly now: () => number;
  /** When each of the calls began that another thread makes, the oldest first. */
  private readonly inFlight = new Set<{ readonly beganMs: number }>();
  private slowUntilMs = 0;

  constructor(now: () => number = () => performance.now()) {
    this.now = now;
  }

  isQuick(bytes: number): boolean {
    if (bytes > QUICK_BYTES) return false;
    const nowMs = this.now();
    if (nowMs < this.slowUntilMs) return false;
    if (this.inFlight.size === 0) return true;
    const [oldest] = this.inFlight;
    return oldest === undefined || nowMs - oldest.beganMs < WAITING_MS;
  }

  get isDistrusted(): boolean {
    return this.slowUntilMs === Number.POSITIVE_INFINITY;
  }

  /** No write is quick any more. */
  distrust(): void {
    this.slowUntilMs = Number.POSITIVE_INFINITY;
  }

  /** Another thread makes a call that may wait for the device; the function returned ends it. */
  begin(): () => void {
    const call = { beganMs: this.now() };
    this.inFlight.add(call);
    return () => this.inFlight.delete(call);
  }

  /** Makes a write on the main thread. */
  write(action: () => void): void {
    const beganMs = this.now();
    action();
    const endedMs = this.now();
    if (endedMs - beganMs >= SLOW_MS) this.slowUntilMs = endedMs + REMEMBERED_MS;
  }
}
