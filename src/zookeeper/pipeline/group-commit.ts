import type { Clock } from '../../env/clock.ts';
import type { EncodedTxn } from '../../wire/zookeeper/txn-entry.ts';
import type { PipelineMetrics } from './pipeline-metrics.ts';

/** The transaction log interface that the pipeline uses. */
export interface TxnLog {
  /** Appends a transaction. It need not be durable before {@link sync}. */
  append(txn: EncodedTxn): void;
  /** Makes everything appended before the call durable. */
  sync(): Promise<void>;
}

export interface GroupCommitOptions {
  log: TxnLog;
  /** Calls `action` after the current turn has flushed its output. */
  afterTurn(action: () => void): void;
  clock: Clock;
  metrics: PipelineMetrics;
  /** Called with the transactions of one sync, in order, once they are durable. */
  durable(group: readonly EncodedTxn[]): void;
  /** Called when the log has failed. No later proposal will become durable. */
  failed(error: unknown): void;
}

/**
 * Batches transactions so that they share one sync (SyncRequestProcessor of 3.9). The transactions of one
 * turn form a group, and those that arrive during a sync form the next.
 */
export class GroupCommit {
  private readonly options: GroupCommitOptions;
  private waiting: EncodedTxn[] = [];
  /** Monotonic arrival time of each waiting transaction. */
  private waitingSinceMs: number[] = [];
  private isBusy = false;
  private isStopped = false;
  private hasFailed = false;
  /** Callbacks that wait until everything is durable. */
  private durableWaiters: (() => void)[] = [];
  /** Callbacks that wait until the log is idle or has failed. */
  private endWaiters: (() => void)[] = [];

  constructor(options: GroupCommitOptions) {
    this.options = options;
  }

  append(txn: EncodedTxn): void {
    if (this.isStopped) return;
    const { clock, metrics } = this.options;
    this.waiting.push(txn);
    this.waitingSinceMs.push(clock.monotonicMs());
    metrics.syncRequests++;
    metrics.syncQueueSize.add(this.waiting.length);
    if (this.isBusy) return;
    this.isBusy = true;
    this.options.afterTurn(() => this.writeGroup());
  }

  /** Stops accepting transactions, and resolves when the accepted ones are durable or have failed. */
  stop(): Promise<void> {
    this.isStopped = true;
    if (!this.isBusy) return Promise.resolve();
    return new Promise((resolve) => {
      this.endWaiters.push(resolve);
    });
  }

  /**
   * Calls `action` when all accepted transactions are durable, immediately if they are. Never calls it after
   * a failure.
   */
  whenDurable(action: () => void): void {
    if (this.hasFailed) return;
    if (this.isBusy) this.durableWaiters.push(action);
    else action();
  }

  private writeGroup(): void {
    const group = this.waiting;
    const sinceMs = this.waitingSinceMs;
    this.waiting = [];
    this.waitingSinceMs = [];
    const { log, clock, metrics } = this.options;
    const startMs = clock.monotonicMs();
    for (const each of sinceMs) metrics.syncQueueMs.add(Math.round(startMs - each));
    try {
      for (const txn of group) log.append(txn);
      metrics.syncProcessMs.add(Math.round(clock.monotonicMs() - startMs));
      log.sync().then(
        () => {
          const endMs = clock.monotonicMs();
          metrics.syncFlushMs.add(Math.round(endMs - startMs));
          for (const each of sinceMs) metrics.syncQueueAndFlushMs.add(Math.round(endMs - each));
          this.groupIsDurable(group);
        },
        (error: unknown) => this.fail(error),
      );
    } catch (error) {
      this.fail(error);
    }
  }

  private groupIsDurable(group: readonly EncodedTxn[]): void {
    // Stay busy during the callback, so that new proposals join the next group.
    this.options.durable(group);
    if (this.waiting.length > 0) {
      this.writeGroup();
      return;
    }
    this.isBusy = false;
    for (const action of this.durableWaiters.splice(0)) action();
    for (const resolve of this.endWaiters.splice(0)) resolve();
  }

  private fail(error: unknown): void {
    this.hasFailed = true;
    this.isStopped = true;
    this.isBusy = false;
    this.waiting = [];
    this.waitingSinceMs = [];
    this.durableWaiters = [];
    for (const resolve of this.endWaiters.splice(0)) resolve();
    this.options.failed(error);
  }
}
