import { pause } from '../../../base/pause.ts';
import type { Env } from '../../../env/env.ts';

/** How long to wait for a server that has just failed, in case it is back. */
const RECHECK_MS = 100;
/** After this long, a failure no longer predicts the next attempt. */
const FAILURE_EXPIRES_MS = 10_000;

export interface Sample<T> {
  /** The last value that was read. */
  readonly value: T | undefined;
  /** False if the latest attempt has failed or is overdue. */
  readonly isCurrent: boolean;
  /** The age of a value that is not current. */
  readonly ageMs: number | undefined;
  readonly error: unknown;
}

/**
 * Reads a value from a server for all callers, with one attempt in flight at a time. An attempt continues after
 * its callers stop waiting, so an unresponsive server delays only the first of them.
 */
export class Probe<T> {
  private readonly env: Pick<Env, 'clock' | 'timers'>;
  private readonly read: () => Promise<T>;
  private last: { readonly value: T; readonly atMs: number } | undefined;
  private failure: { readonly error: unknown; readonly atMs: number } | undefined;
  private attempt: { readonly done: Promise<void>; readonly startedMs: number } | undefined;

  constructor(env: Pick<Env, 'clock' | 'timers'>, read: () => Promise<T>) {
    this.env = env;
    this.read = read;
  }

  get hasFailed(): boolean {
    return this.failure !== undefined;
  }

  /** Waits until the attempt is `waitMs` old at most. A value younger than `reuseMs` is not read again. */
  async sample(waitMs: number, reuseMs = 0): Promise<Sample<T>> {
    const { clock, timers } = this.env;
    const nowMs = clock.monotonicMs();
    if (this.last !== undefined && !this.hasFailed && nowMs - this.last.atMs < reuseMs)
      return { value: this.last.value, isCurrent: true, ageMs: undefined, error: undefined };
    this.attempt ??= { done: this.run(), startedMs: nowMs };
    const { attempt } = this;
    const isFailing = this.failure !== undefined && nowMs - this.failure.atMs < FAILURE_EXPIRES_MS;
    const leftMs = attempt.startedMs + (isFailing ? Math.min(waitMs, RECHECK_MS) : waitMs) - nowMs;
    if (leftMs > 0) {
      const waited = new AbortController();
      await Promise.race([attempt.done, pause(timers, leftMs, waited.signal)]);
      waited.abort();
    }
    const isCurrent = this.attempt !== attempt && !this.hasFailed;
    const ageMs =
      isCurrent || this.last === undefined ? undefined : Math.round(clock.monotonicMs() - this.last.atMs);
    return { value: this.last?.value, isCurrent, ageMs, error: this.failure?.error };
  }

  private run(): Promise<void> {
    const { clock } = this.env;
    return this.read()
      .then(
        (value) => {
          this.last = { value, atMs: clock.monotonicMs() };
          this.failure = undefined;
        },
        (error: unknown) => {
          this.failure = { error, atMs: clock.monotonicMs() };
        },
      )
      .then(() => {
        this.attempt = undefined;
      });
  }
}
