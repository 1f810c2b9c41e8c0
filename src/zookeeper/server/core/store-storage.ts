import { Summary } from '../../../base/summary.ts';
import type { Env } from '../../../env/env.ts';
import type { Timer } from '../../../env/timers.ts';
import type { EncodedTxn } from '../../../wire/zookeeper/txn-entry.ts';
import { listSnapshots } from '../../persistence/file-names.ts';
import type { Recovered } from '../../persistence/recovery.ts';
import type { SnapshotInfo } from '../../persistence/snapshot-writer.ts';
import type { Store } from '../../persistence/store.ts';
import type { DataTree } from '../../tree/data-tree.ts';
import type { ZooKeeperServerConfig } from '../config/config.ts';
import type { ServerStorage, StorageMetrics } from './server-storage.ts';

export interface StoreStorageOptions {
  env: Env;
  config: ZooKeeperServerConfig;
  store: Store;
  tree: DataTree;
  sessionTimeouts: ReadonlyMap<bigint, number>;
}

const DELETION_CHECK_MS = 5000;

/** Adapts the Store for a running server, and decides when to take snapshots. */
export class StoreStorage implements ServerStorage {
  readonly metrics: StorageMetrics = {
    syncMs: new Summary(),
    batchSize: new Summary(),
    snapshotMs: new Summary(),
    snapshotErrors: 0,
    startupMs: new Summary(),
    startupTxns: new Summary(),
    startupSnapshotMs: new Summary(),
    startupReplayMs: new Summary(),
    digestMismatches: 0,
    slowSyncs: 0,
  };
  private waiting = 0;
  private readonly options: StoreStorageOptions;
  private sinceSnapshot = 0;
  private bytesSinceSnapshot = 0;
  private snapshotAfter = 0;
  private snapshotAfterBytes = 0;
  /** Resolves when the last running or queued snapshot has finished. */
  private snapshot: Promise<void> | undefined;
  /** Whether the last recovery replayed transactions that no snapshot has yet. */
  private hasReplayed = false;
  /** The last transaction that may be in a deleted file, until a snapshot has it. */
  private deletedUpTo: number | undefined;
  private lastDeletedPath: string | undefined;
  /** Set while the server serves. */
  private deletionTimer: Timer | undefined;
  private replaySnapshotTimer: Timer | undefined;
  private isCheckingFiles = false;
  private hasWarnedOfCheck = false;

  constructor(options: StoreStorageOptions) {
    this.options = options;
    this.drawLimits();
  }

  /** Called after recovery. Replayed transactions count toward the next snapshot. */
  recovered({ txns, tookMs, snapshotMs, replayMs, digestMismatches }: Recovered): void {
    this.sinceSnapshot = txns;
    this.hasReplayed = txns > 0;
    this.metrics.startupMs.add(tookMs);
    this.metrics.startupTxns.add(txns);
    this.metrics.startupSnapshotMs.add(snapshotMs);
    this.metrics.startupReplayMs.add(replayMs);
    this.metrics.digestMismatches += digestMismatches;
  }

  /** Called when a snapshot from the leader has replaced all files. */
  replaced(): void {
    this.hasReplayed = false;
    this.deletedUpTo = undefined;
  }

  /**
   * Called when the server starts to serve, so that its whole tree is committed. Takes a snapshot after a replay, because
   * old logs would otherwise stay the only copy, and checks for deleted files until {@link quiesce}.
   */
  serving(snapshotDelayMs = 0): void {
    const { timers } = this.options.env;
    this.deletionTimer ??= timers.every(DELETION_CHECK_MS, () => void this.checkFiles());
    if (snapshotDelayMs === 0) this.snapshotAfterReplay();
    else if (this.hasReplayed)
      this.replaySnapshotTimer = timers.after(snapshotDelayMs, () => this.snapshotAfterReplay());
  }

  private snapshotAfterReplay(): void {
    // Recovery has already started a new log.
    if (this.hasReplayed && this.snapshot === undefined) this.takeSnapshot();
  }

  /** The tree still has everything that a deleted file had, so a new log and a snapshot repair the loss. */
  private async checkFiles(): Promise<void> {
    if (this.isCheckingFiles || this.snapshot !== undefined) return;
    this.isCheckingFiles = true;
    await this.noteLostFile();
    this.isCheckingFiles = false;
    if (this.deletionTimer !== undefined && this.deletedUpTo !== undefined) this.repair(this.deletedUpTo);
  }

  /** Takes a snapshot that is still due, after the server has stopped. The tree must be valid. {@link close} waits for it. */
  async snapshotAtShutdown(): Promise<void> {
    if (this.replaySnapshotTimer !== undefined) this.snapshotAfterReplay();
    await this.quiesce();
    if (this.deletedUpTo === undefined) return;
    // Transactions that are logged but not applied by now were never acknowledged.
    this.deletedUpTo = this.options.tree.lastProcessedZxid;
    this.repair(this.deletedUpTo);
  }

  private async noteLostFile(): Promise<void> {
    const { env, store } = this.options;
    const { deletionTimer } = this;
    const lost = await store.findLostFile().catch((error: unknown) => {
      // If the disk has failed, the next write reports it.
      if (!this.hasWarnedOfCheck)
        env.log.warn('cannot check that the data files exist', { error: String(error) });
      this.hasWarnedOfCheck = true;
      return undefined;
    });
    if (lost === undefined || deletionTimer !== this.deletionTimer) return;
    const { path, cause } = lost;
    const isBeingRepaired = this.deletedUpTo !== undefined && path === this.lastDeletedPath;
    if (!isBeingRepaired) {
      this.lastDeletedPath = path;
      env.log.warn(
        `${path} was ${cause} while the server was running: saving the data in a new snapshot. Remove old files only with ` +
          'autopurge.purgeInterval or zkCleanup.sh, and keep dataDir in a place that is not cleaned, unlike /tmp. ' +
          'To restore or reset its files, stop the server first',
      );
      store.log.roll();
      this.deletedUpTo = store.log.lastZxid;
    }
  }

  /** An earlier snapshot would leave a gap before the new log, so this waits until `zxid` has been applied. */
  private repair(zxid: number): void {
    if (this.snapshot === undefined && this.options.tree.lastProcessedZxid >= zxid) this.takeSnapshot();
  }

  append({ entry, payload }: EncodedTxn): void {
    this.bytesSinceSnapshot += payload.length;
    this.waiting++;
    this.options.store.log.append(entry, payload);
  }

  async sync(): Promise<void> {
    const { log } = this.options.store;
    const { clock } = this.options.env;
    const startedMs = clock.monotonicMs();
    if (this.waiting > 0) this.metrics.batchSize.add(this.waiting);
    this.waiting = 0;
    await log.sync();
    const tookMs = Math.round(clock.monotonicMs() - startedMs);
    this.metrics.syncMs.add(tookMs);
    if (tookMs > this.options.config.syncWarningThresholdMs) this.metrics.slowSyncs++;
  }

  lastSnapshot(): { zxid: number; takenAtMs: number } | undefined {
    const { env, config } = this.options;
    const newest = listSnapshots(env.disk, `${config.dataDir}/version-2`)[0];
    const stat = newest === undefined ? undefined : env.disk.stat(newest.path);
    return newest === undefined || stat === undefined
      ? undefined
      : { zxid: newest.zxid, takenAtMs: stat.modifiedMs };
  }

  snapshotNow(): Promise<SnapshotInfo> {
    // Queue it synchronously, so that anything waiting for the earlier snapshots also waits for this one.
    const taken = (this.snapshot ?? Promise.resolve()).then(() => this.writeSnapshot());
    this.rememberUntilEnd(taken);
    return taken;
  }

  transactionsApplied(count: number): void {
    this.sinceSnapshot += count;
    const isDue =
      this.sinceSnapshot > this.snapshotAfter || this.bytesSinceSnapshot > this.snapshotAfterBytes;
    if (isDue && this.snapshot === undefined) {
      this.options.store.log.roll();
      this.takeSnapshot();
    }
    // Only once, because the periodic check retries a snapshot that fails.
    const { deletedUpTo } = this;
    if (deletedUpTo !== undefined && this.options.tree.lastProcessedZxid - count < deletedUpTo)
      this.repair(deletedUpTo);
  }

  dataDirBytes(): number {
    return this.directoryBytes(this.options.config.dataDir);
  }

  logDirBytes(): number {
    return this.directoryBytes(this.options.config.dataLogDir);
  }

  /**
   * Resolves when no snapshot is being written, so that the tree can be replaced. No appends may be pending.
   */
  async quiesce(): Promise<void> {
    this.replaySnapshotTimer?.cancel();
    this.deletionTimer?.cancel();
    this.deletionTimer = undefined;
    this.options.store.awaitNothing();
    await this.snapshot;
  }

  /** Waits for a snapshot in progress, then closes the store. */
  async close(): Promise<void> {
    await this.quiesce();
    await this.options.store.close();
  }

  /**
   * Picks random thresholds between half and all of the configured limits, so that members do not snapshot at
   * the same time.
   */
  private drawLimits(): void {
    const { env, config } = this.options;
    const between = (limit: number) => limit / 2 + env.random.float() * (limit / 2);
    this.snapshotAfter = between(config.snapCount);
    const { snapSizeLimitBytes } = config;
    this.snapshotAfterBytes = snapSizeLimitBytes > 0 ? between(snapSizeLimitBytes) : Number.POSITIVE_INFINITY;
  }

  private takeSnapshot(): void {
    this.sinceSnapshot = 0;
    this.bytesSinceSnapshot = 0;
    this.drawLimits();
    this.hasReplayed = false;
    const taken = this.writeSnapshot().catch((error: unknown) => {
      // The log still has all transactions, and the next snapshot may succeed.
      this.options.env.log.error('cannot write a snapshot: the log keeps growing until one succeeds', {
        error: String(error),
      });
    });
    this.rememberUntilEnd(taken);
  }

  private rememberUntilEnd(taken: Promise<unknown>): void {
    const forget = (): void => {
      if (this.snapshot === ended) this.snapshot = undefined;
    };
    const ended = taken.then(forget, forget);
    this.snapshot = ended;
  }

  private async writeSnapshot(): Promise<SnapshotInfo> {
    const { env, store, tree, sessionTimeouts } = this.options;
    const startedMs = env.clock.monotonicMs();
    try {
      const info = await store.takeSnapshot(tree, sessionTimeouts, { isAheadOfLog: true });
      this.metrics.snapshotMs.add(Math.round(env.clock.monotonicMs() - startedMs));
      if (this.deletedUpTo !== undefined && info.zxid >= this.deletedUpTo) {
        await store.renameTruncatedLogs();
        this.deletedUpTo = undefined;
      }
      return info;
    } catch (error) {
      this.metrics.snapshotErrors++;
      throw error;
    }
  }

  private directoryBytes(dataDir: string): number {
    const { disk } = this.options.env;
    const directory = `${dataDir}/version-2`;
    return disk
      .list(directory)
      .reduce((sum, name) => sum + (disk.stat(`${directory}/${name}`)?.size ?? 0), 0);
  }
}
