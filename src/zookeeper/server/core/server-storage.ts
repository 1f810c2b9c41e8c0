import type { Summary } from '../../../base/summary.ts';
import type { SnapshotInfo } from '../../persistence/snapshot-writer.ts';
import type { TxnLog } from '../../pipeline/group-commit.ts';

/** Disk metrics. Times are in milliseconds. */
export interface StorageMetrics {
  readonly syncMs: Summary;
  /** Number of transactions per sync. */
  readonly batchSize: Summary;
  readonly snapshotMs: Summary;
  snapshotErrors: number;
  /** Time to load the data, and the number of transactions replayed. */
  readonly startupMs: Summary;
  readonly startupTxns: Summary;
  readonly startupSnapshotMs: Summary;
  readonly startupReplayMs: Summary;
  digestMismatches: number;
  /** Number of syncs slower than the warning threshold. */
  slowSyncs: number;
}

/** The server's durable storage. */
export interface ServerStorage extends TxnLog {
  /** Counts transactions that are durable and applied, and starts a snapshot if one is due. */
  transactionsApplied(count: number): void;
  /** Bytes on disk, for the commands `conf` and `dirs`. */
  dataDirBytes(): number;
  logDirBytes(): number;
  readonly metrics: StorageMetrics;
  /** The newest snapshot on disk. */
  lastSnapshot(): { zxid: number; takenAtMs: number } | undefined;
  /** Writes a snapshot now, whether or not one is due. */
  snapshotNow(): Promise<SnapshotInfo>;
}
