import type { Clock } from '../env/clock.ts';
import type { Env } from '../env/env.ts';
import type { Log, LogFields } from '../env/log.ts';
import { getOrPut } from './collections.ts';

/** Longer than a leader election, or a client's move to another server during a restart. */
export const FIRST_WARNING_MS = 10_000;
const WARNING_INTERVAL_MS = 300_000;
/** Failures that are further apart belong to different outages. */
const MAX_GAP_MS = 120_000;
/** A server that has not failed for this long is assumed to be out of use. */
const FORGET_WARNING_MS = 86_400_000;

interface Warning {
  atMs: number;
  cause?: string;
}

interface Outage {
  readonly startMs: number;
  lastMs: number;
  failures: number;
  /** The warning that covered the last failure. Another client may have logged the recovery since. */
  warning: Warning | undefined;
}

/** What the clients of one log share, so that they write one line between them. */
interface Shared {
  /** By server, until its recovery is logged. */
  readonly warnings: Map<string, Warning>;
  latest: { readonly server: string; readonly cause: string; readonly atMs: number } | undefined;
}

const sharedByLog = new WeakMap<Pick<Log, 'warn'>, Shared>();

/** A suffix for a timeout that spans several clients of `log`: their latest failure since `sinceMs`, or an empty string. */
export function likelyCauseSince(log: Log, sinceMs: number): string {
  const latest = sharedByLog.get(log)?.latest;
  return latest === undefined || latest.atMs < sinceMs ? '' : ` (${latest.cause})`;
}

/**
 * Logs a server that a client keeps failing to use: once after a while, again at long intervals, and when it
 * recovers. It has no timers, so it is silent about a server that the client no longer tries.
 */
export class OutageLog {
  private readonly clock: Clock;
  private readonly log: Pick<Log, 'warn'>;
  /** A command prints each cause once. */
  private readonly repeats: boolean;
  private readonly fields: LogFields | undefined;
  private readonly outages = new Map<string, Outage>();
  private readonly shared: Shared;

  /** `fields` identify the client in its lines. */
  constructor({ clock, log, waitLog }: Pick<Env, 'clock' | 'log' | 'waitLog'>, fields?: LogFields) {
    this.clock = clock;
    this.log = waitLog ?? log;
    this.repeats = waitLog === undefined;
    this.fields = fields;
    this.shared = sharedByLog.get(this.log) ?? { warnings: new Map(), latest: undefined };
    sharedByLog.set(this.log, this.shared);
  }

  /** `server` starts the log line, as in `Kafka broker one:9092`. `waitedMs` is how long this failure took. */
  failed(server: string, cause: string, waitedMs = 0): void {
    const nowMs = this.clock.monotonicMs();
    const { warnings } = this.shared;
    this.shared.latest = { server, cause, atMs: nowMs };
    for (const [name, { lastMs, warning }] of this.outages) {
      const hasEnded = warning !== undefined && warning !== warnings.get(name);
      if (hasEnded || nowMs - lastMs > MAX_GAP_MS) this.outages.delete(name);
    }
    const outage = getOrPut(this.outages, server, () => ({
      startMs: nowMs - waitedMs,
      lastMs: nowMs,
      failures: 0,
      warning: undefined,
    }));
    outage.lastMs = nowMs;
    outage.failures++;
    outage.warning = warnings.get(server);
    const lastedMs = Math.max(waitedMs, nowMs - outage.startMs);
    if (lastedMs < FIRST_WARNING_MS) return;
    const failures = outage.failures === 1 ? '1 failure' : `${outage.failures} failures`;
    outage.warning = this.warn(server, `${failures} in ${Math.round(lastedMs / 1000)} s`, cause);
  }

  /** Logs a wait that the caller has timed itself, unless it was logged recently. */
  waiting(subject: string, cause: string, waitedMs: number): void {
    this.warn(subject, `waited ${Math.round(waitedMs / 1000)} s`, cause);
  }

  /** Records that the caller has logged this outage itself, which replaces the first warning. */
  alreadyLogged(server: string): void {
    getOrPut(this.shared.warnings, server, () => ({ atMs: this.clock.monotonicMs() }));
  }

  connected(server: string): void {
    this.end(server, 'is available again');
  }

  /** Ends a wait for something that may never have been available before. */
  waitEnded(subject: string): void {
    this.end(subject, 'is available now');
  }

  /** Ends the outages of the servers that are not in `members`, which the client no longer tries. */
  keepOnly(members: ReadonlySet<string>): void {
    for (const server of this.outages.keys()) {
      if (!members.has(server)) this.end(server, 'is not in the cluster metadata, so it is no longer tried');
    }
  }

  private warn(subject: string, extent: string, cause: string): Warning {
    const nowMs = this.clock.monotonicMs();
    const { warnings } = this.shared;
    const warning = getOrPut(warnings, subject, (): Warning => ({ atMs: Number.NEGATIVE_INFINITY }));
    if (nowMs - warning.atMs < WARNING_INTERVAL_MS) return warning;
    const isRepetition = warning.cause === cause;
    warning.atMs = nowMs;
    warning.cause = cause;
    for (const [name, { atMs }] of warnings) if (nowMs - atMs > FORGET_WARNING_MS) warnings.delete(name);
    if (this.repeats || !isRepetition)
      this.log.warn(`${subject} is unavailable (${extent}): ${cause}`, this.fields);
    return warning;
  }

  private end(server: string, how: string): void {
    const { shared } = this;
    this.outages.delete(server);
    if (shared.latest?.server === server) shared.latest = undefined;
    // A warning, so that every log that shows the outage also shows its end.
    if (shared.warnings.delete(server)) this.log.warn(`${server} ${how}`, this.fields);
  }
}
