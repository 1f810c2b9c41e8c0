import { unpinned } from '../../base/own-bytes.ts';
import { follows } from '../../wire/zookeeper/zxid.ts';

/** An encoded transaction, as stored in the log and sent in proposals. */
export interface HistoryTxn {
  readonly zxid: number;
  readonly payload: Buffer;
}

/** ZKDatabase.DEFAULT_COMMIT_LOG_COUNT */
const DEFAULT_LIMIT = 500;

/**
 * The most recent committed transactions, used to catch up learners that lag slightly. It never has a gap: a
 * transaction that does not follow the last one clears it (ZOOKEEPER-4925).
 */
export class CommittedLog {
  private readonly limit: number;
  private txns: HistoryTxn[] = [];
  private holds = 0;

  constructor(limit = DEFAULT_LIMIT) {
    this.limit = limit;
  }

  add(txn: HistoryTxn): void {
    const last = this.txns.at(-1);
    if (last !== undefined && !follows(last.zxid, txn.zxid)) this.txns = [];
    this.txns.push({ zxid: txn.zxid, payload: unpinned(txn.payload) });
    // Trim in batches, because a shift per transaction would move the whole array.
    if (this.holds === 0 && this.txns.length >= this.limit * 2) this.txns = this.txns.slice(-this.limit);
  }

  /** Prevents trimming until the returned function is called, exactly once. */
  hold(): () => void {
    this.holds++;
    return () => {
      this.holds--;
    };
  }

  /** Called after a snapshot is loaded or the log is truncated. */
  clear(): void {
    this.txns = [];
  }

  /** Oldest first. */
  list(): readonly HistoryTxn[] {
    return this.holds === 0 && this.txns.length > this.limit ? this.txns.slice(-this.limit) : this.txns;
  }
}
