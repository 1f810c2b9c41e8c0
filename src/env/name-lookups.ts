import type { Timers } from './timers.ts';

/** Longer than a healthy lookup, so that a host that has moved is normally found at once. */
const MAX_WAIT_MS = 250;
const MAX_NAMES = 1000;

/**
 * Keeps a slow name server from stopping a process. A lookup cannot be canceled and Node runs only two at a time, so
 * each name has at most one. The name's last result serves if that lookup is slow or fails temporarily.
 */
export class NameLookups<Result> {
  private readonly timers: Timers;
  private readonly lookUp: (name: string) => Promise<Result>;
  private readonly pending = new Map<string, Promise<Result>>();
  /** Oldest first. */
  private readonly results = new Map<string, Result>();

  constructor(timers: Timers, lookUp: (name: string) => Promise<Result>) {
    this.timers = timers;
    this.lookUp = lookUp;
  }

  find(name: string, maxWaitMs: number = MAX_WAIT_MS): Promise<Result> {
    const lookup = this.pending.get(name) ?? this.refresh(name).finally(() => this.pending.delete(name));
    this.pending.set(name, lookup);
    const last = this.results.get(name);
    if (last === undefined) return lookup;
    return new Promise((resolve, reject) => {
      const timer = this.timers.after(maxWaitMs, () => resolve(last));
      lookup.finally(() => timer.cancel()).then(resolve, reject);
    });
  }

  private async refresh(name: string): Promise<Result> {
    const { results } = this;
    try {
      const result = await this.lookUp(name);
      results.delete(name);
      const [oldest = name] = results.keys();
      if (results.size === MAX_NAMES) results.delete(oldest);
      results.set(name, result);
      return result;
    } catch (error) {
      const last = results.get(name);
      if (last !== undefined && (error as { code?: unknown }).code === 'EAI_AGAIN') return last;
      results.delete(name);
      throw error;
    }
  }
}
