import type { LocalTask } from './local-task.ts';
import type { Settings } from './options.ts';

/** The pause between the commits of an instance that has caught up. It bounds their load on the brokers. */
const CAUGHT_UP_MS = 5;
/** Each commit flushes the caches and waits for several disk writes of the brokers, which slows a backlog down. */
const BACKLOG_MS = 500;

/** Decides how long after the last commit the next one is due. */
export class CommitSchedule {
  intervalMs: number;
  private readonly settings: Settings;
  /** Whether records were processed or written since the last commit. Transaction markers alone can wait. */
  private hasResults = false;

  constructor(settings: Settings) {
    this.settings = settings;
    this.intervalMs = settings.commitIntervalMs;
  }

  /** Call it after each step, with the number of records that it has processed. */
  update(running: readonly LocalTask[], count: number, hasOutput: boolean): void {
    const { commitIntervalMs, options, producer } = this.settings;
    // Without transactions, readers see the output before its commit.
    if (options.commitIntervalMs !== undefined || producer.transactionalId === undefined) return;
    this.hasResults ||= count > 0 || hasOutput;
    const backlogMs = Math.min(BACKLOG_MS, (producer.transactionTimeoutMs ?? 0) / 4);
    if (running.some((local) => (count > 0 ? local.isLagging : local.awaitsFetch)))
      this.intervalMs = Math.max(commitIntervalMs, backlogMs);
    else if (count === 0 && this.hasResults && !running.some(({ task }) => task.busy))
      this.intervalMs = CAUGHT_UP_MS;
    else this.intervalMs = commitIntervalMs;
  }

  committed(): void {
    this.hasResults = false;
  }
}
