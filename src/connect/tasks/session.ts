import { unlessAborted } from '../../base/abort.ts';
import { errorMessage } from '../../base/error-message.ts';
import { backoffMs } from '../../clients/kafka/cluster/backoff.ts';
import { GroupDeletedError, KafkaError } from '../../clients/kafka/common/kafka-error.ts';
import { isRetriableSerdeError } from '../../clients/kafka/common/serde.ts';
import type { Env } from '../../env/env.ts';
import type { TaskContext } from '../core/connector.ts';
import { RetriableError } from '../core/errors.ts';
import type { ProgressTracker } from '../core/progress.ts';
import { destinationOf } from './destination.ts';
import { type Configured, hostConfig, pluginContext, type TaskHost } from './host.ts';

export interface TaskReport {
  readonly state: 'RUNNING' | 'FAILED';
  /** Why the task has failed, or why a running task is retrying. */
  readonly trace?: string;
}

export interface TaskOptions extends Configured {
  readonly taskId: number;
  /** Called when the state or the trace changes, and never after `stop`. */
  onStatus(report: TaskReport): void;
  /** Called for each batch with every topic in it, so it must be cheap for a known topic. */
  onTopic(topic: string): void;
  requestTaskConfigs(): void;
  /** Hides the connector's secrets in an error, before it goes to the log, the status or a dead letter. */
  redact?(text: string): string;
  /**
   * Called before and after a source fences the former producer of its transactional id. It must reject unless the task is still
   * assigned to this worker with these settings. The task then retries until it is stopped.
   */
  confirmOwnership(): Promise<void>;
}

/** Errors that end a producer or a group membership, and that a new client does not have. */
const RECOVERABLE: ReadonlySet<string> = new Set<KafkaError['code']>([
  'TIMED_OUT',
  'PRODUCER_FENCED',
  'INVALID_PRODUCER_EPOCH',
  'INVALID_PRODUCER_ID_MAPPING',
  'INVALID_TXN_STATE',
  'UNKNOWN_PRODUCER_ID',
  'OUT_OF_ORDER_SEQUENCE_NUMBER',
  'TRANSACTION_ABORTED',
  'TRANSACTION_ABORTABLE',
  'REBALANCE_IN_PROGRESS',
  'ILLEGAL_GENERATION',
  'UNKNOWN_MEMBER_ID',
  'FENCED_MEMBER_EPOCH',
  'STALE_MEMBER_EPOCH',
]);

export function isRecoverable(error: unknown): boolean {
  if (!(error instanceof KafkaError)) return isRetriableSerdeError(error);
  if (error.code === 'TRANSACTION_ABORTABLE' && error.cause instanceof KafkaError)
    return isRecoverable(error.cause);
  return error.retriable || RECOVERABLE.has(error.code) || error instanceof GroupDeletedError;
}

export function retryDelayMs(env: Env, failures: number, maxMs = 10_000): number {
  return Math.min(maxMs, backoffMs(env.random, 300, maxMs, failures));
}

const SLOW_MS = 10_000;

/** One run of a task, from opening its plugin and clients to closing them. A retry starts a new session. */
export class Session {
  readonly host: TaskHost;
  readonly options: TaskOptions;
  readonly context: TaskContext & { readonly progress: ProgressTracker };
  /** Aborted when the session should finish its current batch, commit and end. */
  readonly stopping: AbortSignal;
  /** Aborted when the session must end at once. The reason is the failure. */
  readonly signal: AbortSignal;
  /** Shows the cause of a retry in the status, or removes it. */
  readonly report: (trouble: string | undefined) => void;
  private readonly soft = new AbortController();
  private readonly hard = new AbortController();
  private readonly cleanups: (() => unknown)[] = [];

  constructor(
    host: TaskHost,
    options: TaskOptions,
    progress: ProgressTracker,
    report: (trouble: string | undefined) => void,
  ) {
    this.host = host;
    this.options = options;
    this.report = (trouble) => {
      if (!this.stopping.aborted) report(trouble && this.redact(trouble));
    };
    this.stopping = this.soft.signal;
    this.signal = this.hard.signal;
    const base = pluginContext(host, options);
    this.context = {
      ...base,
      log: base.log.child({ task: options.taskId }),
      taskId: options.taskId,
      destination: destinationOf(host, options.settings),
      signal: this.signal,
      progress,
      requestTaskConfigs: () => options.requestTaskConfigs(),
    };
  }

  redact(text: string): string {
    return this.options.redact?.(text) ?? text;
  }

  /** Ends the session gracefully, or by force after the worker's timeout. */
  stop(): void {
    if (this.stopping.aborted) return;
    const reason = new RetriableError('the task is stopping');
    this.soft.abort(reason);
    const timeoutMs = hostConfig(this.host).taskShutdownGracefulTimeoutMs;
    const timer = this.host.env.timers.after(timeoutMs, () => this.fail(reason));
    this.signal.addEventListener('abort', () => timer.cancel());
  }

  fail(error: unknown): void {
    this.hard.abort(error);
    this.soft.abort(error);
  }

  /** Waits for a step until `signal` is aborted. A slow step shows in the status if `what` names it. */
  async wait<T>(step: T | Promise<T>, what?: string, signal = this.signal): Promise<T> {
    if (what === undefined) return unlessAborted(Promise.resolve(step), signal);
    let isSlow = false;
    const timer = this.host.env.timers.after(SLOW_MS, () => {
      isSlow = true;
      this.report(`Waiting for ${what} for more than ${SLOW_MS / 1000} s`);
    });
    try {
      const result = await unlessAborted(Promise.resolve(step), signal);
      if (isSlow) this.report(undefined);
      return result;
    } finally {
      timer.cancel();
    }
  }

  /** Waits for a plugin to open, and closes it with the session, even if it opens only after the session has ended. */
  async open<T extends { close?(): unknown }>(opening: T | Promise<T>): Promise<T> {
    const opened = await unlessAborted(Promise.resolve(opening), this.stopping, (late) => {
      void this.clean(() => late.close?.());
    });
    this.onClose(() => opened.close?.());
    return opened;
  }

  /** Cleanups run in reverse order. */
  onClose(cleanup: () => unknown): void {
    this.cleanups.unshift(cleanup);
  }

  async close(): Promise<void> {
    this.fail(new RetriableError('the task is closed'));
    for (const cleanup of this.cleanups) await this.clean(cleanup);
  }

  private async clean(cleanup: () => unknown): Promise<void> {
    const late = new AbortController();
    const timeoutMs = hostConfig(this.host).taskShutdownGracefulTimeoutMs;
    const timer = this.host.env.timers.after(timeoutMs, () => late.abort(`timed out after ${timeoutMs} ms`));
    try {
      await unlessAborted(Promise.resolve(cleanup()), late.signal);
    } catch (error) {
      this.context.log.warn('the task did not close cleanly', { error: this.redact(errorMessage(error)) });
    } finally {
      timer.cancel();
    }
  }
}
