import type { Env } from '../../../env/env.ts';
import type { RetryOptions } from '../types/common.ts';
import { DEFAULT_RETRIES, retryPauseMs } from './retrier.ts';

/** Outlasts a broker's restart, and leaves the application a part of Kubernetes's grace period of 30 s. */
const DEFAULT_TIMEOUT_MS = 18_000;
/** The native clients retry a request for this long. */
const MAX_TIMEOUT_MS = 60_000;

/** How long a shutdown waits for a coordinator. The backoffs of `retry` can extend the default. */
export function shutdownTimeoutMs(env: Env, retry: RetryOptions): number {
  const retries = retry.retries ?? DEFAULT_RETRIES;
  let totalMs = 0;
  for (let count = 1; count <= retries && totalMs < MAX_TIMEOUT_MS; count++)
    totalMs += retryPauseMs(env, { ...retry, factor: 0 }, count);
  return totalMs > DEFAULT_TIMEOUT_MS ? Math.min(totalMs, MAX_TIMEOUT_MS) : DEFAULT_TIMEOUT_MS;
}
