import { assert } from '../../base/assert.ts';
import { ConcurrencyLimiter } from '../../base/concurrency-limiter.ts';
import { Summary } from '../../base/summary.ts';
import type { Env } from '../../env/env.ts';
import { withLogger } from '../../env/log.ts';
import { type TopicPartition, topicPartitionKey } from '../../wire/kafka/topic-partition.ts';
import type { CleanerConfig } from './cleaner/cleaner-config.ts';
import { DelayedFileDeleter } from './common/delayed-file-deleter.ts';
import { DescriptorRetry } from './common/descriptor-retry.ts';
import { asideDirectoryName } from './common/directory-names.ts';
import type { LogConfig } from './common/log-config.ts';
import { LogDirFailures } from './common/log-dir-failures.ts';
import { describeDiskError, isDiskError, LogError, storageError } from './common/log-error.ts';
import { DuplicateLogResolver, type PartitionStateLookup } from './duplicate-log-resolver.ts';
import { HotTailBudget } from './local/hot-tail.ts';
import type { LogContext } from './local/log-context.ts';
import { type CleanerState, LogCleaner } from './log-cleaner.ts';
import { LogDirectory, LogDirectoryError } from './log-directory.ts';
import { LogTasks, type LogTaskTimes, logTaskFailure } from './log-tasks.ts';
import type { UnifiedLog } from './unified-log.ts';
import { UnreadableLogs } from './unreadable-logs.ts';

/** Small files of logs that are written at a time in one log directory: others wait for disks, too. */
const SMALL_WRITES = 3;
/** Logs that are flushed or closed at a time: each opens files for it. */
const FLUSHES = 8;

export interface LogManagerOptions extends LogTaskTimes {
  /** `log.dirs`, absolute. */
  readonly logDirs: readonly string[];
  /** The resolved settings of a topic, with or without overrides. */
  readonly configFor: (topic: string) => LogConfig;
  /** `producer.id.expiration.ms`, as it is now. */
  readonly producerIdExpirationMs: () => number;
  /** `num.recovery.threads.per.data.dir`: logs that are loaded at the same time. */
  readonly recoveryThreadsPerDataDir: number;
  readonly cleaner: CleanerConfig;
  /** Memory for the hot tails of all logs together. */
  readonly hotTailBytes: number;
  /** A log directory has failed: its partitions are gone from here and must go offline. */
  readonly onLogDirFailure: (logDir: string, partitions: readonly TopicPartition[]) => void;
  /** The last log directory has failed: the broker cannot go on. */
  readonly onAllLogDirsFailed: () => void;
}

export interface LogDirDescription {
  readonly logDir: string;
  readonly online: boolean;
  /** -1 when offline. */
  readonly totalBytes: number;
  readonly usableBytes: number;
  readonly logs: readonly UnifiedLog[];
  /** Copies under way from other directories. */
  readonly futures: readonly UnifiedLog[];
}

/** All logs of one broker over its log directories. */
export class LogManager {
  readonly flushMs = new Summary();
  private readonly env: Env;
  private readonly options: LogManagerOptions;
  private readonly context: LogContext;
  private readonly logs = new Map<string, UnifiedLog>();
  /** Copies in other log directories, which are to take the places of logs (KIP-113). */
  private readonly futures = new Map<string, UnifiedLog>();
  private readonly duplicates = new DuplicateLogResolver();
  private readonly unreadable: UnreadableLogs;
  /** Where replicas that are not here yet are wanted. */
  private readonly preferredLogDirs = new Map<string, string>();
  /** Live ones, in the order of `log.dirs`. */
  private readonly directories = new Map<string, LogDirectory>();
  private readonly cleaner: LogCleaner;
  private readonly tasks: LogTasks;
  private isShutDown = false;

  /**
   * Creates and locks the log directories; nothing is loaded yet. A directory that fails is offline from the
   * start. Throws {@link LogDirectoryError} when one is in use or none can be used.
   */
  constructor(env: Env, options: LogManagerOptions) {
    this.env = env;
    this.options = options;
    this.unreadable = new UnreadableLogs(env);
    const failures = new LogDirFailures((logDir, what, error) => this.onFailure(logDir, what, error));
    const patience = new DescriptorRetry(env);
    const lanes = new Map(options.logDirs.map((logDir) => [logDir, new ConcurrencyLimiter(SMALL_WRITES)]));
    this.context = {
      env,
      failures,
      patience,
      flushMs: this.flushMs,
      hotTails: new HotTailBudget(options.hotTailBytes),
      removals: new DelayedFileDeleter(env, failures, patience),
      smallWrites(logDir) {
        const own = lanes.get(logDir);
        assert(own !== undefined, `${logDir} is one of log.dirs`);
        return own;
      },
      producerIdExpirationMs: options.producerIdExpirationMs,
    };
    this.cleaner = new LogCleaner(withLogger(env, 'kafka.log.LogCleaner'), options.cleaner, {
      logs: () => this.logs.values(),
      cleanedOffsetChanged: (logDir) => this.checkpointCleanedOffsets(logDir),
    });
    this.tasks = new LogTasks(env, options, {
      logs: () => this.logs.values(),
      checkpointRecoveryPoints: () => this.checkpointRecoveryPoints(),
      checkpointLogStarts: () => void this.checkpoint((directory) => directory.writeLogStarts()),
      checkpointHighWatermarks: () => this.checkpointHighWatermarks(),
    });
    try {
      for (const path of options.logDirs) this.openDirectory(path);
    } catch (error) {
      this.unlockAll();
      throw error;
    }
    if (this.directories.size === 0) {
      throw new LogDirectoryError(
        `none of log.dirs can be used (${options.logDirs.join(', ')}): make them writable, or name others`,
      );
    }
  }

  private openDirectory(path: string): void {
    if (this.directories.has(path)) throw new LogDirectoryError(`log.dirs names ${path} twice`);
    try {
      this.directories.set(path, new LogDirectory(this.context, path, () => this.logsIn(path)));
    } catch (error) {
      if (!isDiskError(error)) throw error;
      this.context.failures.fail(path, 'open', error);
    }
  }

  get failures(): LogDirFailures {
    return this.context.failures;
  }

  get liveLogDirs(): readonly string[] {
    return [...this.directories.keys()];
  }

  /** Of the lock on a log directory; undefined for one that is offline. */
  lockIdentity(logDir: string): string | undefined {
    return this.context.failures.isOffline(logDir) ? undefined : this.directories.get(logDir)?.lockIdentity;
  }

  get offlineLogDirs(): readonly string[] {
    return this.options.logDirs.filter((path) => !this.directories.has(path));
  }

  /**
   * Loads every log, recovering where the last shutdown was not clean; then starts the background tasks. `ask` is for
   * partitions that have logs of two topics.
   */
  async load(
    lookUpPartition: PartitionStateLookup = async () => ({ topicId: null, isInSync: true }),
  ): Promise<void> {
    const startedMs = this.env.clock.monotonicMs();
    await Promise.all([...this.directories.values()].map((directory) => this.loadDirectory(directory)));
    const { failures } = this.context;
    const left = await this.duplicates.settle(lookUpPartition, ({ logDir }) => !failures.isOffline(logDir));
    for (const directory of this.directories.values()) directory.begin();
    const lanes = new ConcurrencyLimiter(FLUSHES);
    await Promise.all(Array.from(this.logs.values(), (log) => lanes.run(() => this.flushRecovered(log))));
    await Promise.all(left.map((log) => this.setDuplicateAside(log)));
    const tookMs = Math.round(this.env.clock.monotonicMs() - startedMs);
    this.env.log.info(`Loaded ${this.logs.size} logs in ${tookMs} ms`);
    if (this.directories.size > 1) this.distrustDisks();
    this.tasks.start();
    this.cleaner.start();
  }

  /** Where a stalled disk must not stop the broker: it has other directories, or other brokers count on it. */
  distrustDisks(): void {
    for (const directory of this.directories.values()) directory.distrust();
  }

  private async loadDirectory(directory: LogDirectory): Promise<void> {
    try {
      await this.context.failures.guardAsync(directory.path, 'load logs', () =>
        directory.load({
          configFor: this.options.configFor,
          onLoaded: (log, isFuture) => this.addLoaded(log, isFuture ? this.futures : this.logs),
          onUnreadable: (log) => this.unreadable.add(log),
          concurrency: this.options.recoveryThreadsPerDataDir,
        }),
      );
    } catch (error) {
      if (!(error instanceof LogError)) throw error;
      this.env.log.error(`Cannot load log directory ${directory.path}: ${error.message}`);
    }
  }

  /**
   * What a fallen broker wrote may be in the page cache only. Where `flush.messages` promises a flush, it has to be
   * durable before anybody sees it again.
   */
  private async flushRecovered(log: UnifiedLog): Promise<void> {
    if (!log.isFlushDue) return;
    try {
      await log.flush();
    } catch (error) {
      logTaskFailure(this.env.log, 'flush', log, error);
    }
  }

  private addLoaded(log: UnifiedLog, logs: Map<string, UnifiedLog>): void {
    const key = topicPartitionKey(log.topicPartition);
    const other = logs.get(key);
    if (other === undefined) logs.set(key, log);
    else this.duplicates.addDuplicate(log, other, logs);
  }

  private async setDuplicateAside(log: UnifiedLog): Promise<void> {
    try {
      await this.markStray(log);
    } catch (error) {
      logTaskFailure(this.env.log, 'set aside the older copy', log, error);
    }
  }

  get(topicPartition: TopicPartition): UnifiedLog | undefined {
    return this.logs.get(topicPartitionKey(topicPartition));
  }

  allLogs(): IterableIterator<UnifiedLog> {
    return this.logs.values();
  }

  /**
   * Resolves when a log can begin for a partition that had one before: no checkpoint names that one any more. Undefined when
   * none does.
   */
  forgetEarlier(topicPartition: TopicPartition): Promise<void> | undefined {
    const key = topicPartitionKey(topicPartition);
    const remembering = [...this.directories.values()].filter((directory) => directory.remembers(key));
    if (remembering.length === 0) return undefined;
    return this.checkpoint((directory) => directory.writeAll(), remembering);
  }

  /**
   * The log of a partition, created in the live directory with the fewest logs when there is none. `isNew` is
   * false when the partition existed before: then it is not created while a directory is offline, as its data
   * may lie there. {@link LogManager.forgetEarlier} comes before, and {@link UnifiedLog.topicIdWritten} before the first
   * record. Throws KAFKA_STORAGE_ERROR or INCONSISTENT_TOPIC_ID.
   */
  getOrCreate(
    topicPartition: TopicPartition,
    options: { readonly isNew: boolean; readonly topicId: string | undefined },
  ): UnifiedLog {
    const log = this.get(topicPartition) ?? this.create(topicPartition, options.isNew);
    if (options.topicId !== undefined) log.assignTopicId(options.topicId);
    return log;
  }

  /** There is a log that cannot be loaded. */
  isUnreadable(topicPartition: TopicPartition): boolean {
    return this.unreadable.has(topicPartitionKey(topicPartition));
  }

  /** Whether a log that could not be opened or made may be there the next time: no log directory is in the way. */
  mayOpenLater(topicPartition: TopicPartition, isNew: boolean): boolean {
    const isFailed = (logDir: string) => this.context.failures.isOffline(logDir);
    const log = this.get(topicPartition);
    if (this.isShutDown) return false;
    if (log !== undefined) return !isFailed(log.logDir);
    const { logDirs } = this.options;
    return isNew ? !logDirs.every(isFailed) : !logDirs.some(isFailed);
  }

  private create(topicPartition: TopicPartition, isNew: boolean): UnifiedLog {
    const key = topicPartitionKey(topicPartition);
    if (this.isShutDown) throw storageError(`no log is created for ${key}: the broker is closing`);
    this.unreadable.refuse(key);
    const offline = this.offlineLogDirs;
    if (!isNew && offline.length > 0) {
      throw storageError(
        `no log is created for ${key}: its data may lie in ${offline.join(', ')}, offline now`,
      );
    }
    let failure: unknown;
    const preferred = this.preferredLogDirs.get(key);
    this.preferredLogDirs.delete(key);
    const isLive = preferred !== undefined && this.directories.has(preferred);
    for (const logDir of isLive ? [preferred] : this.leastUsedFirst()) {
      try {
        const log = this.begin(topicPartition, logDir, key);
        this.logs.set(key, log);
        this.env.log.info(`Created ${log.directory}`);
        return log;
      } catch (error) {
        if (!(error instanceof LogError)) throw error;
        failure = error;
        if (this.context.failures.isOffline(logDir) || error.error === 'INCONSISTENT_TOPIC_ID') continue;
        // Its directory may be there by now: a second one elsewhere would be its rival at the next start.
        this.preferredLogDirs.set(key, logDir);
        break;
      }
    }
    throw failure ?? storageError(`no log directory is online for ${key}`);
  }

  private begin(topicPartition: TopicPartition, logDir: string, name: string): UnifiedLog {
    const directory = this.directories.get(logDir);
    if (directory === undefined) throw storageError(`log directory ${logDir} is offline`);
    return directory.createLog(topicPartition, name, this.options.configFor(topicPartition.topic));
  }

  // --- moving a log to another directory (KIP-113)

  getFuture(topicPartition: TopicPartition): UnifiedLog | undefined {
    return this.futures.get(topicPartitionKey(topicPartition));
  }

  /** Has a replica that is not here yet made in this log directory, when it comes. */
  preferLogDir(topicPartition: TopicPartition, logDir: string): void {
    this.preferredLogDirs.set(topicPartitionKey(topicPartition), logDir);
  }

  /** Begins an empty copy in another log directory, as {@link LogManager.getOrCreate} does, with the same errors. */
  createFuture(log: UnifiedLog, logDir: string): UnifiedLog {
    const { topicPartition, topicId } = log;
    const future = this.begin(
      topicPartition,
      logDir,
      asideDirectoryName(topicPartition, 'future', this.env.random),
    );
    if (topicId !== undefined) future.assignTopicId(topicId);
    this.futures.set(topicPartitionKey(topicPartition), future);
    this.env.log.info(`Moving ${log.directory} to ${future.directory}`);
    return future;
  }

  /** Gives a copy up. */
  async deleteFuture(topicPartition: TopicPartition): Promise<void> {
    const key = topicPartitionKey(topicPartition);
    const future = this.futures.get(key);
    if (future !== undefined) await this.discard(future, () => this.futures.delete(key));
  }

  /**
   * Gives a copy the name of the log, before it takes its place: should the broker fall in between there are two logs, and
   * somebody has to say which; never none.
   */
  async nameFuture(future: UnifiedLog): Promise<void> {
    const name = topicPartitionKey(future.topicPartition);
    const directory = this.directories.get(future.logDir);
    directory?.checkCase(name);
    if (future.directory !== `${future.logDir}/${name}`) future.rename(name, 'use');
    await directory?.namesWritten();
  }

  /** The copy has everything and its name: it takes the place of the log, which is removed. Returns what is the log now. */
  replaceWithFuture(topicPartition: TopicPartition): UnifiedLog {
    const key = topicPartitionKey(topicPartition);
    const future = this.futures.get(key);
    const old = this.logs.get(key);
    assert(future !== undefined && old !== undefined, `${key} has no copy to take its place`);
    this.futures.delete(key);
    this.logs.set(key, future);
    // What was cleaned in the one is clean in the other.
    const { cleanedOffset } = old.cleanable;
    if (cleanedOffset !== undefined) future.cleanable.cleanedOffset = cleanedOffset;
    // Where its directory has failed, that takes it along.
    void this.checkpoint((directory) => directory.writeAll());
    this.discard(old, () => {}).catch((error) => {
      // It has its name still, and nobody else who would let its files go.
      old.abandon();
      logTaskFailure(this.env.log, 'remove the moved log', old, error);
    });
    this.env.log.info(`Moved ${key} to ${future.logDir}`);
    return future;
  }

  private leastUsedFirst(): readonly string[] {
    if (this.directories.size === 1) return this.liveLogDirs;
    const counts = new Map(this.liveLogDirs.map((logDir) => [logDir, 0]));
    for (const { logDir } of this.logs.values()) counts.set(logDir, (counts.get(logDir) ?? 0) + 1);
    return [...counts].sort((a, b) => a[1] - b[1]).map(([logDir]) => logDir);
  }

  /** Renames the log's directory away at once, durably when it resolves; its files go after `file.delete.delay.ms`. */
  async delete(topicPartition: TopicPartition): Promise<void> {
    const key = topicPartitionKey(topicPartition);
    const log = this.logs.get(key);
    if (log !== undefined) {
      await this.discard(log, () => this.logs.delete(key));
      return;
    }
    const { fileDeleteDelayMs } = this.options.configFor(topicPartition.topic);
    if (await this.unreadable.remove(key, this.directories.values(), fileDeleteDelayMs)) return;
    const offline = this.offlineLogDirs;
    if (offline.length > 0) throw storageError(`the log of ${key} may lie in ${offline.join(', ')}, offline`);
  }

  /** Takes a log away that belongs to a topic that is gone. */
  async setAside(topicPartition: TopicPartition): Promise<void> {
    const key = topicPartitionKey(topicPartition);
    const log = this.logs.get(key);
    if (log !== undefined) await this.markStray(log, () => this.logs.delete(key));
  }

  /** Renames a log's directory for good: it is not in use any more, and nobody here can say for certain that it may go. */
  private async markStray(log: UnifiedLog, forget: () => void = () => {}): Promise<void> {
    log.rename(asideDirectoryName(log.topicPartition, 'stray', this.env.random));
    forget();
    log.abandon();
    this.env.log.warn(`${log.directory} is not in use any more: remove it when nobody misses its records`);
    await this.afterLogRenamed(log);
  }

  private async discard(log: UnifiedLog, forget: () => void): Promise<void> {
    log.rename(asideDirectoryName(log.topicPartition, 'delete', this.env.random));
    // Not before: what keeps its name is found again, and must not be taken for the log of a new topic.
    forget();
    log.abandon();
    this.env.log.info(
      `Log of ${topicPartitionKey(log.topicPartition)} is ${log.directory} until it is removed`,
    );
    await this.afterLogRenamed(log);
    // Not before: a power failure would bring the log back under its name, without the files that have gone.
    this.directories.get(log.logDir)?.removeLater(log.directory, log.config.fileDeleteDelayMs);
  }

  /** A log has another name, and what comes in its place must not find its start, say. Resolves when the name is durable. */
  private async afterLogRenamed({ topicPartition, logDir }: UnifiedLog): Promise<void> {
    const directory = this.directories.get(logDir);
    if (directory === undefined) return;
    directory.logRemoved(topicPartitionKey(topicPartition));
    void this.checkpoint((each) => each.writeAll(), [directory]);
    await directory.namesWritten();
  }

  /** The topic's settings have changed. */
  updateTopicConfig(topic: string): void {
    for (const log of [...this.logs.values(), ...this.futures.values()]) {
      if (log.topicPartition.topic === topic) log.updateConfig(this.options.configFor(topic));
    }
  }

  /** The broker's defaults have changed. */
  updateAllConfigs(): void {
    for (const log of this.logs.values()) log.updateConfig(this.options.configFor(log.topicPartition.topic));
  }

  /** The broker's `log.cleaner.*` have changed. */
  updateCleanerConfig(config: CleanerConfig): Promise<void> {
    return this.cleaner.reconfigure(config);
  }

  /** A log is not cleaned, and a cleaning under way is aborted, until {@link LogManager.resumeCleaning}. Nests. */
  pauseCleaning(topicPartition: TopicPartition): void {
    this.cleaner.pause(topicPartition);
  }

  resumeCleaning(topicPartition: TopicPartition): void {
    this.cleaner.resume(topicPartition);
  }

  get cleanerState(): CleanerState {
    return this.cleaner.state;
  }

  /** For DescribeLogDirs. */
  describe(): LogDirDescription[] {
    return this.options.logDirs.map((logDir) => {
      const volume = this.directories.has(logDir) ? this.measure(logDir) : undefined;
      if (volume === undefined)
        return { logDir, online: false, totalBytes: -1, usableBytes: -1, logs: [], futures: [] };
      const logs = inDirectory(this.logs, logDir);
      return { logDir, online: true, ...volume, logs, futures: inDirectory(this.futures, logDir) };
    });
  }

  /** Undefined when the directory cannot even be looked at, which takes it offline. */
  private measure(logDir: string): { totalBytes: number; usableBytes: number } | undefined {
    try {
      return this.context.failures.guard(logDir, 'measure', () => this.env.disk.volume(logDir));
    } catch (error) {
      if (error instanceof LogError) return undefined;
      throw error;
    }
  }

  private logsIn(logDir: string): UnifiedLog[] {
    return [...inDirectory(this.logs, logDir), ...inDirectory(this.futures, logDir)];
  }

  // --- checkpoints

  checkpointRecoveryPoints(): void {
    void this.checkpoint((directory) => directory.writeRecoveryPoints());
  }

  /** A log has been cut: resolves when recovery would look at what comes in place of the old records. */
  lowerRecoveryPoint({ logDir }: UnifiedLog): Promise<void> {
    const directory = this.directories.get(logDir);
    const directories = directory === undefined ? [] : [directory];
    return this.checkpoint((each) => each.writeRecoveryPoints(), directories, 'until written');
  }

  /** The end of a cleaning, or a truncation, has moved it. */
  private async checkpointCleanedOffsets(logDir: string): Promise<void> {
    const directory = this.directories.get(logDir);
    if (directory === undefined || this.isShutDown) return;
    const { failures, patience } = this.context;
    const what = 'write the checkpoint of the log cleaner';
    await patience.run(() =>
      failures.guardRepeatableAsync(logDir, what, () => directory.writeCleanedOffsets()),
    );
  }

  checkpointHighWatermarks(): void {
    void this.checkpoint((directory) => directory.writeHighWatermarks());
  }

  /** Resolves when it is done, or has failed and is told. */
  private async checkpoint(
    write: (directory: LogDirectory) => Promise<void>,
    directories: Iterable<LogDirectory> = this.directories.values(),
    tries: 'once' | 'until written' = 'once',
  ): Promise<void> {
    if (this.isShutDown) return;
    const { failures, patience } = this.context;
    const writes = Array.from(directories, async (directory) => {
      const once = () =>
        failures.guardRepeatableAsync(directory.path, 'write a checkpoint', () => write(directory));
      try {
        await (tries === 'once' ? once() : patience.run(once));
      } catch (error) {
        if (!(error instanceof LogError)) throw error;
        this.env.log.error(error.message);
      }
    });
    await Promise.all(writes);
  }

  // --- failure and shutdown

  /** Called in the middle of what failed: the logs are taken away in a turn of their own. */
  private onFailure(logDir: string, what: string, error: Error): void {
    this.env.log.error(`Log directory ${logDir} is offline: cannot ${what}: ${describeDiskError(error)}`);
    this.env.timers.soon(() => this.takeOffline(logDir));
  }

  private takeOffline(logDir: string): void {
    if (this.isShutDown) return;
    const logs = inDirectory(this.logs, logDir);
    const futures = inDirectory(this.futures, logDir);
    for (const { topicPartition } of logs) this.logs.delete(topicPartitionKey(topicPartition));
    for (const { topicPartition } of futures) this.futures.delete(topicPartitionKey(topicPartition));
    for (const log of [...logs, ...futures]) log.abandon();
    this.directories.get(logDir)?.unlock();
    this.directories.delete(logDir);
    this.options.onLogDirFailure(
      logDir,
      logs.map((log) => log.topicPartition),
    );
    if (this.directories.size === 0) this.options.onAllLogDirsFailed();
  }

  /** Flushes, closes, writes checkpoints and the clean-shutdown markers. */
  async shutdown(brokerEpoch = -1): Promise<void> {
    if (this.isShutDown) return;
    this.isShutDown = true;
    this.tasks.stop();
    this.context.patience.end();
    await this.cleaner.stop();
    const directories = [...this.directories.values()];
    await Promise.all(directories.map((directory) => this.closeDirectory(directory, brokerEpoch)));
    await this.context.removals.finish();
    this.unlockAll();
  }

  private async closeDirectory(directory: LogDirectory, brokerEpoch: number): Promise<void> {
    const lanes = new ConcurrencyLimiter(FLUSHES);
    const closings = this.logsIn(directory.path).map((log) => lanes.run(() => log.close()));
    const results = await Promise.allSettled(closings);
    const failed = results.filter((result) => result.status === 'rejected');
    for (const { reason } of failed)
      this.env.log.error(`Cannot close a log in ${directory.path}`, { reason });
    if (failed.length > 0) return;
    try {
      await this.context.failures.guardAsync(directory.path, 'write the last checkpoints', () =>
        directory.writeClean(brokerEpoch),
      );
    } catch (error) {
      if (!(error instanceof LogError)) throw error;
      this.env.log.error(error.message);
    }
  }

  private unlockAll(): void {
    for (const directory of this.directories.values()) directory.unlock();
  }
}

function inDirectory(logs: ReadonlyMap<string, UnifiedLog>, logDir: string): UnifiedLog[] {
  return [...logs.values()].filter((log) => log.logDir === logDir);
}
