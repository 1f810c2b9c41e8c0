import { errorMessage } from '../../../base/error-message.ts';
import type { Env } from '../../../env/env.ts';
import type { Timer } from '../../../env/timers.ts';
import { type ClientLogin, type SaslClient, SaslLoginError } from '../common/exchange.ts';
import { type BearerToken, bearerClient, tokenProblem } from './bearer.ts';

/** `signal` is aborted when the client closes. */
export type TokenProvider = (signal: AbortSignal) => BearerToken | Promise<BearerToken>;

/** Kafka's `sasl.login.refresh.*`. */
export interface RefreshRule {
  readonly windowFactor: number;
  readonly windowJitter: number;
  readonly minPeriodSeconds: number;
  readonly bufferSeconds: number;
}

export const DEFAULT_REFRESH: RefreshRule = {
  windowFactor: 0.8,
  windowJitter: 0.05,
  minPeriodSeconds: 60,
  bufferSeconds: 300,
};

const RETRY_MS = 10_000;
/** How long a pending fetch is shared, so that one hung provider call does not block all later logins. */
const MAX_SHARED_FETCH_MS = 30_000;
/**
 * Without a minimum, a provider that returns the same token until it expires would be called ever more often.
 */
const MIN_REFRESH_MS = 500;
const MAX_REFRESH_MS = 2 ** 31 - 1;

type LoginEnv = Pick<Env, 'clock' | 'timers' | 'random' | 'log'>;

/** Computes the refresh time like Kafka's ExpiringCredentialRefreshingLogin. */
function refreshAtMs(env: LoginEnv, rule: RefreshRule, endMs: number, startMs: number | undefined): number {
  const nowMs = env.clock.nowMs();
  if (nowMs >= endMs) return nowMs + RETRY_MS;
  const share = rule.windowFactor + rule.windowJitter * env.random.float();
  const [earliestMs, latestMs] = [nowMs + rule.minPeriodSeconds * 1000, endMs - rule.bufferSeconds * 1000];
  if (earliestMs > latestMs) return nowMs + (endMs - nowMs) * share;
  const fromMs = startMs ?? nowMs;
  return Math.max(earliestMs, Math.min(latestMs, fromMs + (endMs - fromMs) * share));
}

/** OAUTHBEARER with tokens from a provider, which is first called when a connection authenticates. */
export function bearerLogin(env: LoginEnv, provider: TokenProvider, rule = DEFAULT_REFRESH): ClientLogin {
  const closing = new AbortController();
  let kept: BearerToken | undefined;
  let fetching: { readonly token: Promise<BearerToken>; readonly sinceMs: number } | undefined;
  let timer: Timer | undefined;

  const usable = () => ((kept?.expiresAtMs ?? 0) > env.clock.nowMs() ? kept : undefined);

  function refreshIn(delayMs: number): void {
    timer?.cancel();
    if (closing.signal.aborted) return;
    const refresh = () =>
      fetchOnce().catch((error: unknown) => {
        if (closing.signal.aborted) return;
        env.log.warn('The token for OAUTHBEARER cannot be renewed', { reason: errorMessage(error) });
        refreshIn(RETRY_MS);
      });
    const boundedMs = Math.min(Math.max(delayMs, MIN_REFRESH_MS), MAX_REFRESH_MS);
    timer = env.timers.after(boundedMs, () => void refresh(), { inBackground: true });
  }

  async function fetchToken(): Promise<BearerToken> {
    let token: BearerToken;
    try {
      token = await provider(closing.signal);
    } catch (cause) {
      throw new SaslLoginError(`No token for OAUTHBEARER: ${errorMessage(cause)}`, { cause });
    }
    const problem = tokenProblem(token);
    if (problem !== undefined)
      throw new SaslLoginError(`The token for OAUTHBEARER cannot be sent: ${problem}`);
    kept = token;
    const { expiresAtMs = Number.NaN, issuedAtMs } = token;
    if (Number.isFinite(expiresAtMs))
      refreshIn(refreshAtMs(env, rule, expiresAtMs, issuedAtMs) - env.clock.nowMs());
    return token;
  }

  function fetchOnce(): Promise<BearerToken> {
    const nowMs = env.clock.monotonicMs();
    if (fetching !== undefined && nowMs - fetching.sinceMs < MAX_SHARED_FETCH_MS) return fetching.token;
    const token = fetchToken().finally(() => {
      if (fetching?.token === token) fetching = undefined;
    });
    fetching = { token, sinceMs: nowMs };
    return token;
  }

  return {
    mechanism: 'OAUTHBEARER',
    start(): SaslClient | Promise<SaslClient> {
      const token = usable();
      return token === undefined ? fetchOnce().then(bearerClient) : bearerClient(token);
    },
    close() {
      closing.abort();
      timer?.cancel();
    },
  };
}
