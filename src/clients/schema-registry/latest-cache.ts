import type { Env } from '../../env/env.ts';
import type { Timer } from '../../env/timers.ts';
import { reasonOf, SchemaRegistryError } from '../../formats/common/registry-error.ts';
import type { Settings } from './options.ts';
import { ResponseCache } from './response-cache.ts';

/** How long uses of an expired value wait for its refresh. */
const MAX_WAIT_MS = 200;
const WARNING_INTERVAL_MS = 60_000;

interface Entry<T> {
  value: T;
  loadedMs: number;
  /** Infinity while a refresh is in flight. */
  refreshMs: number;
  hasFailed: boolean;
  /** Set while uses wait for the refresh of an expired value. */
  wait?: Promise<void> | undefined;
  /** The last refresh, which may be in flight. */
  refresh?: Promise<void>;
}

type Limits = Pick<Settings, 'cacheSize' | 'latestTtlMs' | 'failureTtlMs'>;

/**
 * Caches the latest schema of each subject, and keeps it for as long as refreshes fail. A use after half of
 * `latestTtlMs` starts a refresh in the background, so a steady producer never waits and no timer is needed.
 */
export class LatestCache<T> {
  private readonly env: Pick<Env, 'clock' | 'timers' | 'log'>;
  private readonly limits: Limits;
  private readonly load: (subject: string) => Promise<T>;
  private readonly entries: ResponseCache<Entry<T>>;
  private nextWarningMs = -Infinity;
  private failuresSinceWarning = 0;

  constructor(
    env: Pick<Env, 'clock' | 'timers' | 'log'>,
    { cacheSize, latestTtlMs, failureTtlMs }: Limits,
    load: (subject: string) => Promise<T>,
    sizeOf: (value: T) => number,
  ) {
    this.env = env;
    this.limits = { cacheSize, latestTtlMs, failureTtlMs };
    this.load = load;
    this.entries = new ResponseCache(env.clock, this.limits, ({ value }) => sizeOf(value));
  }

  /**
   * Calls `use` with the latest value. If it throws for an expired value, it is called again after the refresh,
   * unless the registry is known to be unavailable.
   */
  async use<R>(subject: string, use: (value: T) => R): Promise<R> {
    const entry = await this.get(subject);
    try {
      return use(entry.value);
    } catch (error) {
      if (entry.refresh === undefined || !this.shouldWait(entry)) throw error;
      await entry.refresh;
      return use((await this.get(subject)).value);
    }
  }

  /** Waits for the refresh of an expired value, unless the registry is known to be unavailable. */
  async current(subject: string): Promise<T> {
    const entry = await this.get(subject);
    if (entry.refresh === undefined || !this.shouldWait(entry)) return entry.value;
    await entry.refresh;
    return (await this.get(subject)).value;
  }

  private shouldWait({ hasFailed, loadedMs }: Entry<T>): boolean {
    return !hasFailed && this.env.clock.monotonicMs() - loadedMs >= this.limits.latestTtlMs;
  }

  private async get(subject: string): Promise<Entry<T>> {
    const { latestTtlMs } = this.limits;
    const first = async (): Promise<Entry<T>> => this.entryOf(await this.load(subject));
    if (latestTtlMs === 0) return this.entries.get(subject, first, 0);
    const entry = await this.entries.get(subject, first);
    const nowMs = this.env.clock.monotonicMs();
    if (nowMs >= entry.refreshMs) {
      entry.refresh = this.refresh(subject, entry);
      // After a pause, the next record should have the current version if the registry is available.
      if (this.shouldWait(entry)) entry.wait = this.waitFor(entry.refresh, entry);
    }
    if (entry.wait === undefined) return entry;
    await entry.wait;
    return this.entries.get(subject, first);
  }

  forget(subject: string): void {
    this.entries.forget(subject);
  }

  clear(): void {
    this.entries.clear();
  }

  private async waitFor(refresh: Promise<void>, entry: Entry<T>): Promise<void> {
    let timer: Timer | undefined;
    const timeout = new Promise<void>((resolve) => {
      timer = this.env.timers.after(MAX_WAIT_MS, resolve);
    });
    await Promise.race([refresh, timeout]);
    timer?.cancel();
    entry.wait = undefined;
  }

  private entryOf(value: T): Entry<T> {
    const loadedMs = this.env.clock.monotonicMs();
    return { value, loadedMs, refreshMs: loadedMs + this.limits.latestTtlMs / 2, hasFailed: false };
  }

  private async refresh(subject: string, entry: Entry<T>): Promise<void> {
    entry.refreshMs = Infinity;
    try {
      Object.assign(entry, this.entryOf(await this.load(subject)));
    } catch (error) {
      const { code, errorCode } =
        error instanceof SchemaRegistryError ? error : ({} as Partial<SchemaRegistryError>);
      // Records that are written with a deleted schema may be unreadable.
      if (errorCode === 40401 || errorCode === 40402) return this.forget(subject);
      if (code === 'CLOSED') {
        // A closed client keeps the value until it expires.
        entry.refreshMs = entry.loadedMs + this.limits.latestTtlMs;
        if (this.env.clock.monotonicMs() >= entry.refreshMs) this.forget(subject);
        return;
      }
      entry.hasFailed = true;
      entry.refreshMs = this.env.clock.monotonicMs() + this.limits.failureTtlMs;
      this.warn(subject, entry, error);
    }
  }

  private warn(subject: string, { loadedMs }: Entry<T>, error: unknown): void {
    const nowMs = this.env.clock.monotonicMs();
    this.failuresSinceWarning++;
    if (nowMs < this.nextWarningMs) return;
    this.env.log.warn('cannot refresh the latest version of a subject: using the cached version', {
      subject,
      ageMs: Math.round(nowMs - loadedMs),
      failures: this.failuresSinceWarning,
      reason: reasonOf(error),
    });
    this.nextWarningMs = nowMs + WARNING_INTERVAL_MS;
    this.failuresSinceWarning = 0;
  }
}
