import type { Timers } from '../../../env/timers.ts';

/** A condition variable: wakes waiters, which then check their own condition. */
export class Bell {
  private readonly timers: Timers;
  private readonly waiting = new Set<() => void>();

  constructor(timers: Timers) {
    this.timers = timers;
  }

  /** Wakes all current waiters. */
  ring(): void {
    for (const end of [...this.waiting]) end();
  }

  /**
   * Resolves at the next ring or after `timeoutMs`, and rejects with the signal's reason. Removes its abort
   * listener, because the signal may be long-lived.
   */
  wait(timeoutMs: number, signal?: AbortSignal): Promise<void> {
    return new Promise((resolve, reject) => {
      if (signal?.aborted === true) {
        reject(signal.reason);
        return;
      }
      const end = (): void => {
        this.waiting.delete(end);
        timer.cancel();
        signal?.removeEventListener('abort', end);
        if (signal?.aborted === true) reject(signal.reason);
        else resolve();
      };
      const timer = this.timers.after(timeoutMs, end);
      this.waiting.add(end);
      signal?.addEventListener('abort', end, { once: true });
    });
  }
}
