import { errorMessage } from '../../base/error-message.ts';
import type { Clock } from '../../env/clock.ts';
import type { Log } from '../../env/log.ts';

/** What a task reports about itself, or about one of its topics, tables or files. Calls are cheap enough for each batch. */
export interface Progress {
  /** An attempt has succeeded, even if it found no records. Clears the current error. */
  succeeded(): void;
  /** An attempt has failed and will be repeated. Sets the current error and counts a retry. */
  failed(error: unknown): void;
  /** Records were dropped or sent to the dead letter topic. Counts them, and logs the reason at a limited rate. */
  skipped(count: number, reason: unknown): void;
  /** How much is left to do: records, or bytes for a file or a database log. Undefined if that is not known. */
  setLag(lag: number | undefined): void;
  /** Removes the error and the lag, and a name from the status. The task's totals stay. */
  remove(): void;
}

export interface TaskProgress extends Progress {
  /** A topic, table or file. Its successes, retries, skipped records and lag count for the task too. Its error is its own. */
  of(name: string): Progress;
  /**
   * Replaces the problems that last until the user acts, by the name of a topic, table or file. Each is that name's error,
   * whatever succeeds meanwhile, and the task's trace lists them.
   */
  setProblems(problems: ReadonlyMap<string, string>): void;
  /** Replaces the task's warnings, which the log and the connector's status show. They are not errors. Those of other subjects stay. */
  setWarnings?(warnings: readonly string[], subject?: string): void;
  /** @internal A log whose latest warnings also stay in the status until the task restarts. */
  readonly statusLog?: Pick<Log, 'warn'>;
}

/** Times are milliseconds since the epoch. Counts begin when the task starts on a worker. */
export interface ProgressValues {
  readonly last_success: number | null;
  readonly lag: number | null;
  readonly retries: number;
  readonly skipped: number;
  /** Why the latest skipped record was skipped. */
  readonly skip_reason: string | null;
  readonly error: string | null;
  /** The first failure since the last success. */
  readonly error_since: number | null;
}

export interface ResourceProgress extends ProgressValues {
  readonly name: string;
}

/** The write-ahead log that a database keeps for a source task. Null if a size is not known. */
export interface RetainedWal {
  readonly retained_wal_bytes: number | null;
  /** How much more the database may write before it discards what the task needs. Null without a limit. */
  readonly safe_wal_bytes: number | null;
}

export interface ProgressReport extends ProgressValues, Partial<RetainedWal> {
  /** Topics, tables or files: first those with an error, then those with skipped records, then by lag. */
  readonly resources: readonly ResourceProgress[];
  /** How many there are, including those that `resources` omits. */
  readonly resource_count: number;
  readonly failing_resource_count: number;
  readonly warnings?: readonly string[];
}

type Values = { -readonly [K in keyof ProgressValues]: ProgressValues[K] };

const INITIAL: ProgressValues = {
  last_success: null,
  lag: null,
  retries: 0,
  skipped: 0,
  skip_reason: null,
  error: null,
  error_since: null,
};
const MAX_RESOURCES = 10_000;
const MAX_PROBLEMS_IN_TRACE = 5;
const MAX_WARNINGS = 20;
const MAX_TEXT_LENGTH = 500;
const LOG_INTERVAL_MS = 10_000;

/** Collects a task's progress. It outlives the task's sessions, so a retry does not reset it. */
export class ProgressTracker implements TaskProgress {
  /** Called after `setProblems`, with a text for the trace. */
  onProblems: ((summary: string | undefined) => void) | undefined;
  /** @internal */
  readonly statusLog = {
    warn: (warning: string): void => {
      const text = this.textOf(warning);
      this.log.warn(text);
      this.logged = [text, ...this.logged].slice(0, MAX_WARNINGS);
    },
  };
  private logged: readonly string[] = [];
  private readonly clock: Clock;
  private readonly log: Log;
  private readonly redact: (text: string) => string;
  private readonly task: Values = { ...INITIAL };
  private readonly resources = new Map<string, Values>();
  private problems = new Map<string, { error: string; error_since: number }>();
  private readonly warnings = new Map<string, readonly string[]>([['', []]]);
  private readonly loggedAtMs = new WeakMap<Values, number>();

  constructor(clock: Clock, log: Log, redact = (text: string): string => text) {
    this.clock = clock;
    this.log = log;
    this.redact = redact;
  }

  of(name: string): Progress {
    return {
      succeeded: () => this.succeed(this.resource(name)),
      failed: (error) => this.fail(this.resource(name), error),
      skipped: (count, reason) => this.skip(name, count, reason),
      setLag: (lag) => {
        this.resource(name).lag = lagOf(lag);
      },
      remove: () => void this.resources.delete(name),
    };
  }

  setProblems(problems: ReadonlyMap<string, string>): void {
    const before = this.problems;
    this.problems = new Map();
    for (const [name, problem] of [...problems].slice(0, MAX_RESOURCES)) {
      const error = this.textOf(problem);
      if (before.get(name)?.error !== error) this.log.warn(error, { resource: name });
      this.problems.set(name, { error, error_since: before.get(name)?.error_since ?? this.clock.nowMs() });
    }
    const errors = [...this.problems.values()].slice(0, MAX_PROBLEMS_IN_TRACE).map(({ error }) => error);
    if (problems.size > errors.length)
      errors.push(`${problems.size - errors.length} more are in the task's progress.`);
    this.onProblems?.(errors.length === 0 ? undefined : errors.join('\n'));
  }

  setWarnings(warnings: readonly string[], subject = ''): void {
    const texts = warnings.slice(0, MAX_WARNINGS).map((warning) => this.textOf(warning));
    for (const text of texts) if (!this.warnings.get(subject)?.includes(text)) this.log.warn(text);
    if (texts.length > 0 || subject === '') this.warnings.set(subject, texts);
    else this.warnings.delete(subject);
  }

  succeeded(): void {
    this.succeed(this.task);
  }

  /** A poll has found nothing. That clears the error, but is no success while the task reports a lag of its own. */
  foundNothing(): void {
    if (this.task.lag) Object.assign(this.task, { error: null, error_since: null });
    else this.succeeded();
  }

  failed(error: unknown): void {
    this.fail(this.task, error);
  }

  skipped(count: number, reason: unknown): void {
    this.skip(undefined, count, reason);
  }

  setLag(lag: number | undefined): void {
    this.task.lag = lagOf(lag);
  }

  remove(): void {
    Object.assign(this.task, { lag: null, error: null, error_since: null });
  }

  report(): ProgressReport {
    const resources = [...new Set([...this.resources.keys(), ...this.problems.keys()])]
      .map((name) => {
        const values = this.resources.get(name) ?? INITIAL;
        return { name, ...values, ...(values.error === null && this.problems.get(name)) };
      })
      .sort(byUrgency);
    const lags = resources.flatMap(({ lag }) => lag ?? []);
    const warnings = [...this.warnings.values(), this.logged].flat().slice(0, MAX_WARNINGS);
    return {
      ...this.task,
      lag: this.task.lag ?? (lags.length === 0 ? null : lags.reduce((sum, lag) => sum + lag)),
      resources,
      resource_count: resources.length,
      failing_resource_count: resources.filter(({ error }) => error !== null).length,
      ...(warnings.length > 0 && { warnings }),
    };
  }

  private succeed(values: Values): void {
    this.task.last_success = this.clock.nowMs();
    values.last_success = this.task.last_success;
    values.error = null;
    values.error_since = null;
  }

  private fail(values: Values, error: unknown): void {
    for (const counts of new Set([values, this.task])) counts.retries++;
    values.error = this.textOf(error);
    values.error_since ??= this.clock.nowMs();
  }

  private skip(name: string | undefined, count: number, cause: unknown): void {
    if (!(Number.isFinite(count) && count > 0)) return;
    const values = name === undefined ? this.task : this.resource(name);
    const reason = this.textOf(cause);
    for (const counts of new Set([values, this.task])) {
      counts.skipped += count;
      counts.skip_reason = reason;
    }
    const nowMs = this.clock.monotonicMs();
    if (nowMs - (this.loggedAtMs.get(values) ?? Number.NEGATIVE_INFINITY) < LOG_INTERVAL_MS) return;
    this.loggedAtMs.set(values, nowMs);
    const where = name === undefined ? {} : { resource: name };
    this.log.warn('records were skipped', { ...where, count, total: values.skipped, reason });
  }

  private resource(name: string): Values {
    let values = this.resources.get(name);
    if (values === undefined) {
      if (this.resources.size >= MAX_RESOURCES) this.evict();
      values = { ...INITIAL };
      this.resources.set(name, values);
    }
    return values;
  }

  /** Removes the oldest resource without an error, or else the oldest. */
  private evict(): void {
    for (const [name, { error }] of this.resources) if (error === null && this.resources.delete(name)) return;
    const [oldest = ''] = this.resources.keys();
    this.resources.delete(oldest);
  }

  private textOf(error: unknown): string {
    return this.redact(errorMessage(error)).slice(0, MAX_TEXT_LENGTH);
  }
}

function lagOf(lag: number | undefined): number | null {
  return lag !== undefined && Number.isFinite(lag) ? Math.max(0, lag) : null;
}

function byUrgency(a: ResourceProgress, b: ResourceProgress): number {
  return (
    Number(b.error !== null) - Number(a.error !== null) ||
    Number(b.skipped > 0) - Number(a.skipped > 0) ||
    (b.lag ?? 0) - (a.lag ?? 0)
  );
}
