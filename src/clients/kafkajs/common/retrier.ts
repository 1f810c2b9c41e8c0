import { pause } from '../../../base/pause.ts';
import { isError } from '../../../base/realm.ts';
import type { Env } from '../../../env/env.ts';
import type { RetryOptions } from '../types/common.ts';
import { KafkaJSError, KafkaJSNonRetriableError, KafkaJSNumberOfRetriesExceeded } from '../types/errors.ts';

const DEFAULTS = { maxRetryTime: 30_000, initialRetryTime: 300, factor: 0.2, multiplier: 2, retries: 5 };

/** After this many failures the backoff is at least {@link MIN_BACKOFF_MS}, whatever the options say. */
const FAST_RETRIES = 10;
export const MIN_BACKOFF_MS = 100;

/** Programming errors, which a retry would only hide. */
const PROGRAM_FAULTS: ReadonlySet<string> = new Set([
  'RangeError',
  'ReferenceError',
  'SyntaxError',
  'TypeError',
]);

/** Thrown by an attempt to stop a {@link Retrier}. The wrapped error reaches the caller unchanged. */
export class Bail extends Error {
  readonly error: unknown;

  constructor(error: unknown) {
    super('not tried again');
    this.error = error;
  }
}

export interface Attempt {
  readonly retryCount: number;
  readonly retryTime: number;
}

/** Waits before a retry, but only until the client is disconnected. The next attempt must then end the retries. */
interface BackOff {
  backOff(delayMs: number): Promise<unknown>;
}

export type Retrier = <T>(attempt: (facts: Attempt) => Promise<T>, client?: BackOff) => Promise<T>;

/**
 * Retries with exponential backoff. Rejects with KafkaJSNumberOfRetriesExceeded after the last attempt, with
 * KafkaJSNonRetriableError for a non-retriable error, or with the error inside a {@link Bail}.
 */
export function createRetrier(env: Env, options: RetryOptions = {}): Retrier {
  const { retries = DEFAULTS.retries } = options;
  return async (attempt, client) => {
    let retryTime = retryPauseMs(env, options, 1);
    for (let retryCount = 0; ; retryCount++) {
      try {
        return await attempt({ retryCount, retryTime });
      } catch (thrown) {
        if (thrown instanceof Bail) throw thrown.error;
        const error = isError(thrown) ? thrown : new KafkaJSError(String(thrown));
        if (!mayRetry(error)) throw new KafkaJSNonRetriableError(error, { cause: causeOf(error) });
        if (retryCount >= retries) throw new KafkaJSNumberOfRetriesExceeded(error, { retryCount, retryTime });
      }
      await (client?.backOff(retryTime) ?? pause(env.timers, retryTime));
      retryTime = retryPauseMs(env, options, retryCount + 2);
    }
  };
}

/** The backoff after `failures` failures, counted from 1. */
export function retryPauseMs({ random }: Env, options: RetryOptions, failures: number): number {
  const {
    factor = DEFAULTS.factor,
    multiplier = DEFAULTS.multiplier,
    maxRetryTime = DEFAULTS.maxRetryTime,
    initialRetryTime = DEFAULTS.initialRetryTime,
  } = options;
  const timeMs = initialRetryTime * Math.min(multiplier ** (failures - 1), Number.MAX_SAFE_INTEGER);
  const variedMs = Math.ceil(timeMs * (1 - factor + 2 * factor * random.float()));
  const pauseMs = failures === 1 ? variedMs : Math.min(variedMs, maxRetryTime);
  return failures <= FAST_RETRIES || pauseMs >= MIN_BACKOFF_MS ? pauseMs : MIN_BACKOFF_MS;
}

export const DEFAULT_RETRIES = DEFAULTS.retries;
export const INITIAL_RETRY_TIME_MS = DEFAULTS.initialRetryTime;

function mayRetry(error: Error): boolean {
  return (error as KafkaJSError).retriable !== false && !PROGRAM_FAULTS.has(error.name);
}

function causeOf(error: Error): Error {
  return isError(error.cause) ? error.cause : error;
}
