import type { Clock } from '../../env/clock.ts';
import type { ClientQuota } from './client-quota.ts';
import type { ClientQuotas } from './client-quotas.ts';
import type { QuotaRate } from './quota-rate.ts';

const MAX_INT32 = 0x7fff_ffff;
/** Of a second. By nanoseconds, so that throttle times round as Apache's do. */
const PERCENT_PER_NS = 100 / 1e9;

/**
 * What a request may do to topics (KIP-599). A `strict` one is refused while its client is in debt, a `permissive` one never is;
 * both are told to wait. What is `unasked`, as a topic made for a Metadata request, only counts against later ones.
 */
export type MutationMode = 'strict' | 'permissive' | 'unasked';

/** Counts what one request uses against the quotas of its client, and knows how long the client has to wait for it. */
export class RequestMeter {
  readonly #quotas: ClientQuotas;
  readonly #clock: Clock;
  readonly #user: string;
  readonly #clientId: string;
  /** Since when the thread works on this request; undefined while the request waits. */
  #busySinceMs: number | undefined;
  #unrecordedMs = 0;
  /** The time of a request throttles once; what it takes afterwards counts against the next. */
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

  /** How long the client has to wait, from when that was last found. */
  get throttleTimeMs(): number {
    return this.#throttleMs;
  }

  /** The most that one answer may have without being throttled for good. */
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

  /** Whether an answer may go out with its records. If not, they do not count; `sizeOf` is asked only where they would. */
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

  /** Counts an answer that cannot be taken back: it is the next one that waits for it. */
  delivered(sizeOf: () => number): void {
    const nowMs = this.#nowMs();
    this.#quotas.fetch.allowanceOf(this.#user, this.#clientId, nowMs)?.sensor.record(sizeOf(), nowMs);
  }

  /** Whether so many partitions may be made or deleted; if so, they count. */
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

  /** The thread turns to something else. */
  pause(): void {
    if (this.#busySinceMs !== undefined) this.#unrecordedMs += this.#clock.monotonicMs() - this.#busySinceMs;
    this.#busySinceMs = undefined;
  }

  /** The thread works on the request again. The time that it has waited is taken off what its client is yet to wait. */
  resume(): void {
    this.#busySinceMs ??= this.#clock.monotonicMs();
    this.#throttle(0, this.#nowMs());
  }

  /** Counts work that was put off to a later turn, and has the request judged anew when it is answered. */
  during<T>(work: () => T): T {
    if (this.#busySinceMs !== undefined || this.#quotas.request.isEmpty) return work();
    this.#isTimeJudged = false;
    this.#busySinceMs = this.#clock.monotonicMs();
    try {
      return work();
    } finally {
      this.pause();
    }
  }

  /** Counts the time spent so far, and throttles for it by no more than one window. */
  judgeTime(): void {
    if (this.#isTimeJudged) return;
    this.#isTimeJudged = true;
    const excessMs = this.recordTime();
    if (excessMs > 0) this.#throttle(Math.min(excessMs, this.#quotas.windows.windowMs), this.#nowMs());
  }

  /** Counts the time spent so far, and tells by how much the client is beyond its quota. */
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

  /** The endless time of a quota of 0 becomes -1 in Apache's `ClientQuotaManager` (3.9), which throttles nobody. */
  #throttle(forMs: number, nowMs: number): void {
    const leftMs = this.#throttleMs - (nowMs - this.#throttledAtMs);
    this.#throttleMs = Math.max(0, leftMs, Number.isFinite(forMs) ? Math.min(forMs, MAX_INT32) : 0);
    this.#throttledAtMs = nowMs;
  }

  #nowMs(): number {
    return Math.floor(this.#clock.monotonicMs());
  }
}
