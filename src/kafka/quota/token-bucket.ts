import type { SampleWindows } from './sampled-rate.ts';

/**
 * Permits that grow at the rate of a quota, up to what it grants in all windows together (`TokenBucket`, KIP-599). It is full at
 * first, and more may be taken than it has: then it is in debt until that has grown back.
 */
export class TokenBucket {
  readonly #burstSeconds: number;
  #tokens = Number.POSITIVE_INFINITY;
  #updatedMs = 0;

  constructor({ samples, windowMs }: SampleWindows) {
    this.#burstSeconds = samples * (windowMs / 1000);
  }

  take(permits: number, perSecond: number, nowMs: number): void {
    this.#refill(perSecond, nowMs);
    this.#tokens -= permits;
  }

  /** How long the debt lasts, infinite at a rate of 0; undefined without one. */
  debtMs(perSecond: number, nowMs: number): number | undefined {
    this.#refill(perSecond, nowMs);
    return this.#tokens < 0 ? Math.max(0, Math.round((-this.#tokens / perSecond) * 1000)) : undefined;
  }

  #refill(perSecond: number, nowMs: number): void {
    const grown = perSecond * ((nowMs - this.#updatedMs) / 1000);
    this.#tokens = Math.min(this.#burstSeconds * perSecond, this.#tokens + grown);
    this.#updatedMs = nowMs;
  }
}
