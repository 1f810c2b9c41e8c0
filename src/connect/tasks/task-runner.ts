import { Condition } from '../../base/condition.ts';
import { isError } from '../../base/realm.ts';
import { COMMON_KEYS } from '../core/common-keys.ts';
import { parseConfig } from '../core/config.ts';
import { type ProgressReport, ProgressTracker } from '../core/progress.ts';
import type { TaskHost } from './host.ts';
import { isRecoverable, retryDelayMs, Session, type TaskOptions, type TaskReport } from './session.ts';
import { SinkRun } from './sink-run.ts';
import { SourceRun } from './source-run.ts';
import { TaskMonitor } from './task-monitor.ts';

/** Runs a source or sink task from construction on, and opens it again after each recoverable failure. */
export class TaskRunner {
  private readonly progress: ProgressTracker;
  private readonly host: TaskHost;
  private readonly options: TaskOptions;
  private readonly changed: Condition;
  private readonly done: Promise<void>;
  private session: Session | undefined;
  private monitor: TaskMonitor | undefined;
  private isStopped = false;
  private failures = 0;
  /** Sessions that ended with an error that `progress` has not counted. */
  private unreportedRetries = 0;
  private traceSinceMs: number | null = null;
  private problems: string | undefined;
  private last: TaskReport | undefined;

  constructor(host: TaskHost, options: TaskOptions) {
    this.host = host;
    this.options = options;
    const log = host.env.log.child({ connector: options.name, task: options.taskId });
    this.progress = new ProgressTracker(host.env.clock, log, options.redact);
    this.progress.onProblems = (summary) => {
      if (summary === this.problems) return;
      this.problems = summary;
      if (!this.isStopped && this.last !== undefined) this.publish(this.last);
    };
    this.changed = new Condition(host.env.timers);
    this.done = Promise.resolve().then(() => this.run());
  }

  /** Commits if possible and closes the task. Never rejects. Each step is limited by `task.shutdown.graceful.timeout.ms`. */
  async stop({ isDeleted = false } = {}): Promise<void> {
    this.isStopped = true;
    this.session?.stop();
    this.changed.notifyAll();
    await this.done;
    const { monitor } = this;
    this.monitor = undefined;
    await monitor?.close(isDeleted);
  }

  /** A failure or a wait that only the trace shows is the task's current error too. */
  progressReport(): ProgressReport {
    const reported = this.progress.report();
    const report = {
      ...reported,
      ...this.monitor?.retainedWal,
      retries: reported.retries + this.unreportedRetries,
    };
    const trace = this.last?.trace;
    if (trace === undefined || (report.error !== null && this.last?.state !== 'FAILED')) return report;
    return { ...report, error: trace, error_since: report.error_since ?? this.traceSinceMs };
  }

  private async run(): Promise<void> {
    const { env } = this.host;
    const log = env.log.child({ connector: this.options.name, task: this.options.taskId });
    while (!this.isStopped) {
      try {
        await this.runSession();
      } catch (error) {
        const whole = traceOf(error);
        const trace = (this.options.redact?.(whole) ?? whole).slice(0, MAX_TRACE_LENGTH);
        if (!isRecoverable(error)) {
          log.error('the task has failed', { error: trace });
          this.report({ state: 'FAILED', trace });
          return;
        }
        if (this.isStopped) return;
        log.warn('the task will be opened again at its committed offsets', { error: trace });
        if (this.progress.report().error === null) this.unreportedRetries++;
        const changed = this.changed.wait(retryDelayMs(env, ++this.failures));
        this.report({ state: 'RUNNING', trace: `Retrying after ${trace}` });
        await changed;
      }
    }
  }

  private async runSession(): Promise<void> {
    const { host, options } = this;
    const { connectorClass } = parseConfig(
      { 'connector.class': COMMON_KEYS['connector.class'] },
      options.settings,
    );
    const connector = await host.plugins.connector(connectorClass);
    if (this.isStopped) return;
    const settings = { ...connector.defaults, ...options.settings };
    if (connector.kind === 'source')
      this.monitor ??= new TaskMonitor(host, connector, options, this.progress);
    const session = new Session(host, { ...options, settings }, this.progress, (trace) => {
      if (trace === undefined) this.failures = 0;
      this.report(trace === undefined ? { state: 'RUNNING' } : { state: 'RUNNING', trace });
    });
    this.session = session;
    if (this.failures === 0) this.report({ state: 'RUNNING' });
    try {
      await (connector.kind === 'source'
        ? SourceRun.run(session, connector)
        : SinkRun.run(session, connector));
    } catch (error) {
      // The first failure is the cause of all later ones.
      if (session.signal.aborted) throw session.signal.reason;
      if (!session.stopping.aborted || error !== session.stopping.reason) throw error;
    } finally {
      await session.close();
    }
  }

  private report(report: TaskReport): void {
    if (this.isStopped || (report.state === this.last?.state && report.trace === this.last.trace)) return;
    if (this.last?.trace === undefined) this.traceSinceMs = this.host.env.clock.nowMs();
    this.last = report;
    this.publish(report);
  }

  /** Tools for Apache Kafka show only the trace, so it has the problems of single tables too. */
  private publish(report: TaskReport): void {
    const trace = report.trace ?? this.problems;
    this.options.onStatus(trace === undefined ? report : { ...report, trace });
  }
}

const MAX_TRACE_LENGTH = 4000;

/** The error and its causes. */
function traceOf(error: unknown): string {
  const lines = [String(error)];
  for (let at = error, depth = 0; isError(at) && isError(at.cause) && depth < 5; at = at.cause, depth++) {
    if (!at.message.includes(at.cause.message)) lines.push(`Caused by: ${String(at.cause)}`);
  }
  return lines.join('\n');
}
