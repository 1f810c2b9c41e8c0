import type { Env } from '../../../env/env.ts';
import type { QuotaExcess } from '../../pipeline/quota-check.ts';

const QUIET_MS = 10_000;

/**
 * Logs exceeded quotas, at most once per limit every ten seconds, because soft limits do not stop writers.
 */
export class QuotaLog {
  private readonly env: Pick<Env, 'clock' | 'log'>;
  private readonly loggedAtMs = new Map<string, number>();

  constructor(env: Pick<Env, 'clock' | 'log'>) {
    this.env = env;
  }

  report({ path, what, isHard, limit, usage }: QuotaExcess): void {
    const nowMs = this.env.clock.monotonicMs();
    const key = `${what}:${isHard}:${path}`;
    const loggedAtMs = this.loggedAtMs.get(key);
    if (loggedAtMs !== undefined && nowMs - loggedAtMs < QUIET_MS) return;
    this.forgetOld(nowMs);
    this.loggedAtMs.set(key, nowMs);
    this.env.log.warn('quota exceeded', { path, what, limit, usage, kind: isHard ? 'hard' : 'soft' });
  }

  private forgetOld(nowMs: number): void {
    for (const [key, atMs] of this.loggedAtMs) if (nowMs - atMs >= QUIET_MS) this.loggedAtMs.delete(key);
  }
}
