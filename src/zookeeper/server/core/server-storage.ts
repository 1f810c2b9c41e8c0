import type { Summary } from '../../../base/summary.ts';
import type { SnapshotInfo } from '../../persistence/snapshot-writer.ts';
import type { TxnLog } from '../../pipeline/group-commit.ts';

/** What disk work has cost so far, in milliseconds. */
export interface StorageMetrics {
  readonly syncMs: Summary;
  /** Transactions that shared a sync. */
  readonly batchSize: Summary;
  readonly snapshotMs: Summary;
  snapshotErrors: number;
  /** Loading the data: how long it took, and how many transactions the logs had. */
  readonly startupMs: Summary;
  readonly startupTxns: Summary;
  readonly startupSnapshotMs: Summary;
  readonly startupReplayMs: Summary;
  digestMismatches: number;
  /** Syncs above the threshold that makes them be logged. */
  slowSyncs: number;
}

/** What the server keeps its data on. */
export interface ServerStorage extends TxnLog {
  /** So many more transactions are durable and applied: the time to think of a snapshot. */
  transactionsApplied(count: number): void;
  /** Bytes on disk, for the commands `conf` and `dirs`. */
  dataDirBytes(): number;
  logDirBytes(): number;
  readonly metrics: StorageMetrics;
  /** The newest snapshot on disk. */
  lastSnapshot(): { zxid: number; takenAtMs: number } | undefined;
  /** Writes a snapshot at once. */
  snapshotNow(): Promise<SnapshotInfo>;
}
