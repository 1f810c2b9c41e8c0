import type { Clock } from '../../env/clock.ts';
import type { ClientQuota } from './client-quota.ts';
import type { ClientQuotas } from './client-quotas.ts';
import type { QuotaRate } from './quota-rate.ts';

const MAX_INT32 = 0x7fff_ffff;
/** Percent of a second per nanosecond. Nanoseconds make throttle times round like Apache's. */
const PERCENT_PER_NS = 100 / 1e9;

/**
 * How the mutation quota applies to a request (KIP-599). A `strict` request is rejected while the client is
 * over quota, and a `permissive` request never is; both are throttled. An `unasked` mutation, such as
 * auto-creation for a Metadata request, only counts against later requests.
 */
export type MutationMode = 'strict' | 'permissive' | 'unasked';

/** Charges one request's usage to its client's quotas and computes the throttle time. */
export class RequestMeter {
  readonly #quotas: ClientQuotas;
  readonly #clock: Clock;
  readonly #user: string;
  readonly #clientId: string;
  /** When the thread started working on this request. Undefined while the request waits. */
  #busySinceMs: number | undefined;
  #unrecordedMs = 0;
  /** Request time causes throttling only once. Time spent afterwards counts against the next request. */
  #isTimeJudged = false;
  #throttleMs = 0;
  #throttledAtMs = 0;

  constructor(quotas: ClientQuotas, clock: Clock, user: string, clientId: string, receivedMs: number) {
    this.#quotas = quotas;
    this.#clock = clock;
    this.#user = user;
    this.#clientId = clientId;
    this.#busySinceMs = receivedMs;
  }

  /** The throttle time, counted from when it was last computed. */
  get throttleTimeMs(): number {
    return this.#throttleMs;
  }

  /** The largest fetch response that would not be throttled forever. */
  maxFetchBytes(): number {
    const allowance = this.#quotas.fetch.allowanceOf(this.#user, this.#clientId, this.#nowMs());
    if (allowance === undefined) return MAX_INT32;
    const { samples, windowMs } = this.#quotas.windows;
    return Math.max(0, Math.min(MAX_INT32, Math.trunc(allowance.limit * (samples - 1) * (windowMs / 1000))));
  }

  produced(bytes: number): void {
    const nowMs = this.#nowMs();
    this.#throttle(this.#record(this.#quotas.produce, bytes, nowMs), nowMs);
  }

  /**
   * Whether a fetch response may include its records. If not, they are not counted. Calls `sizeOf` only if a
   * quota applies.
   */
  mayDeliver(sizeOf: () => number): boolean {
    this.judgeTime();
    const nowMs = this.#nowMs();
    const allowance = this.#quotas.fetch.allowanceOf(this.#user, this.#clientId, nowMs);
    if (allowance === undefined) return this.#throttleMs === 0;
    const bytes = sizeOf();
    allowance.sensor.record(bytes, nowMs);
    this.#throttle(allowance.sensor.excessMs(allowance.limit, nowMs), nowMs);
    if (this.#throttleMs > 0) allowance.sensor.record(-bytes, nowMs);
    return this.#throttleMs === 0;
  }

  /** Counts a response that cannot be withheld. The next request is throttled for it. */
  delivered(sizeOf: () => number): void {
    const nowMs = this.#nowMs();
    this.#quotas.fetch.allowanceOf(this.#user, this.#clientId, nowMs)?.sensor.record(sizeOf(), nowMs);
  }

  /** Whether this many partitions may be created or deleted. If so, counts them. */
  mayMutate(partitions: number, mode: MutationMode): boolean {
    const nowMs = this.#nowMs();
    const allowance = this.#quotas.mutation.allowanceOf(this.#user, this.#clientId, nowMs);
    if (allowance === undefined) return true;
    const { sensor, limit } = allowance;
    const isRefused = mode === 'strict' && sensor.debtMs(limit, nowMs) !== undefined;
    if (!isRefused) sensor.take(partitions, limit, nowMs);
    if (isRefused || mode === 'permissive') this.#throttle(sensor.debtMs(limit, nowMs) ?? 0, nowMs);
    return !isRefused;
  }

  /** Stops the clock while the thread does other work. */
  pause(): void {
    if (this.#busySinceMs !== undefined) this.#unrecordedMs += this.#clock.monotonicMs() - this.#busySinceMs;
    this.#busySinceMs = undefined;
  }

  /** Restarts the clock. The time spent waiting is deducted from the throttle time. */
  resume(): void {
    this.#busySinceMs ??= this.#clock.monotonicMs();
    this.#throttle(0, this.#nowMs());
  }

  /**
   * Counts work deferred to a later turn, and makes the request's time be evaluated again at response time.
   */
  during<T>(work: () => T): T {
    if (this.#busySinceMs !== undefined || !this.measuresTime) return work();
    this.#isTimeJudged = false;
    this.#busySinceMs = this.#clock.monotonicMs();
    try {
      return work();
    } finally {
      this.pause();
    }
  }

  /** False unless the broker has a request quota. */
  get measuresTime(): boolean {
    return !this.#quotas.request.isEmpty;
  }

  /** Stops the clock during `work`, except for the parts that {@link during} counts. */
  excluding(work: () => void): void {
    const isBusy = this.#busySinceMs !== undefined;
    this.pause();
    try {
      work();
    } finally {
      if (isBusy) this.#busySinceMs = this.#clock.monotonicMs();
    }
  }

  /** Records the time spent so far, and throttles for it by at most one window. */
  judgeTime(): void {
    if (this.#isTimeJudged) return;
    this.#isTimeJudged = true;
    const excessMs = this.recordTime();
    if (excessMs > 0) this.#throttle(Math.min(excessMs, this.#quotas.windows.windowMs), this.#nowMs());
  }

  /** Records the time spent so far. Returns how many milliseconds the client is over its quota. */
  recordTime(): number {
    if (this.#quotas.request.isEmpty) return 0;
    const isBusy = this.#busySinceMs !== undefined;
    this.pause();
    if (isBusy) this.#busySinceMs = this.#clock.monotonicMs();
    const percent = this.#unrecordedMs * 1e6 * PERCENT_PER_NS;
    this.#unrecordedMs = 0;
    return this.#record(this.#quotas.request, percent, this.#nowMs());
  }

  #record(quota: ClientQuota<QuotaRate>, amount: number, nowMs: number): number {
    const allowance = quota.allowanceOf(this.#user, this.#clientId, nowMs);
    if (allowance === undefined) return 0;
    allowance.sensor.record(amount, nowMs);
    return allowance.sensor.excessMs(allowance.limit, nowMs);
  }

  /**
   * A quota of 0 gives an infinite time, which becomes -1 in Apache's `ClientQuotaManager` (3.9) and does not
   * throttle.
   */
  #throttle(forMs: number, nowMs: number): void {
    const leftMs = this.#throttleMs - (nowMs - this.#throttledAtMs);
    this.#throttleMs = Math.max(0, leftMs, Number.isFinite(forMs) ? Math.min(forMs, MAX_INT32) : 0);
    this.#throttledAtMs = nowMs;
  }

  #nowMs(): number {
    return Math.floor(this.#clock.monotonicMs());
  }
}
