import type { ProducerPace } from './producer-options.ts';

/**
 * Counts the failures to reach a broker against the `outageRetries` of one batch or call. Connection attempts are shared
 * and have their own backoff, so a failure counts only after the retry backoff of the previous one.
 */
export class OutageRetries {
  private readonly pace: ProducerPace | undefined;
  private failures = 0;
  private nextRetryMs = Number.NEGATIVE_INFINITY;

  constructor(pace: ProducerPace | undefined) {
    this.pace = pace;
  }

  /** Records a failure. Returns whether a retry is left, which is always so without a limit. */
  mayRetry(nowMs: number): boolean {
    const { pace } = this;
    if (pace?.outageRetries === undefined) return true;
    if (nowMs >= this.nextRetryMs) this.nextRetryMs = nowMs + pace.retryPauseMs(++this.failures);
    return this.failures <= pace.outageRetries;
  }
}
