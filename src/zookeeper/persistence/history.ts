import type { Env } from '../../env/env.ts';
import { listLogs, listSnapshots, logsFrom } from './file-names.ts';
import { type LoggedTxn, scanTxns } from './txn-log-scan.ts';

export interface HistoryOptions {
  snapDirectory: string;
  logDirectory: string;
  /** Bounds one transaction. */
  maxRecordBytes: number;
  /** More than this is not worth reading. */
  maxBytes: number;
  /** See `historyFromSnapshotOn` among the guards. */
  isFromSnapshotOn: boolean;
}

/**
 * Logged transactions, from one at or before `zxid` on up to `last`: what another server lacks, as one history. Nothing where the
 * logs do not reach back that far, or have a hole. A server that got a tree from its leader has not logged what is in
 * it, and Apache's keeps its older logs beside it. The snapshot of such a tree tells, for its transaction is in no log.
 */
export async function loggedHistory(
  env: Pick<Env, 'disk' | 'log'>,
  options: HistoryOptions,
  zxid: number,
  last: number,
): Promise<LoggedTxn[]> {
  const { snapDirectory, logDirectory, maxRecordBytes, maxBytes, isFromSnapshotOn } = options;
  const first = logsFrom(listLogs(env.disk, logDirectory), zxid)[0];
  if (first === undefined || first.zxid > zxid) return [];
  // One transaction may have two snapshots, of different compression.
  const snapshots = [...new Set(listSnapshots(env.disk, snapDirectory).map((snapshot) => snapshot.zxid))];
  const oldest = snapshots.at(-1);
  if (isFromSnapshotOn && (oldest === undefined || oldest > zxid)) return [];
  const toMeet = isFromSnapshotOn ? snapshots.filter((each) => each > zxid && each <= last) : [];
  let txns: LoggedTxn[] = [];
  let bytes = 0;
  for await (const chunk of scanTxns(env, logDirectory, first.zxid, maxRecordBytes)) {
    for (const txn of chunk) {
      const next = toMeet.at(-1);
      if (next !== undefined && txn.zxid >= next) {
        if (txn.zxid > next) return [];
        toMeet.pop();
      }
      // Of those that the other server has, one tells that the history is the same.
      if (txn.zxid <= zxid) txns = [];
      else bytes += txn.payload.length;
      if (bytes > maxBytes) return [];
      txns.push({ ...txn, payload: Buffer.from(txn.payload) });
      // What comes behind it may be half written.
      if (txn.zxid >= last) return toMeet.length > 0 ? [] : txns;
    }
  }
  // A snapshot behind the end of the logs has what they lack.
  return toMeet.length > 0 ? [] : txns;
}
