import type { Env } from '../../env/env.ts';
import { listLogs, listSnapshots, logsFrom } from './file-names.ts';
import { type LoggedTxn, scanTxns } from './txn-log-scan.ts';

export interface HistoryOptions {
  snapDirectory: string;
  logDirectory: string;
  /** Maximum size of one transaction. */
  maxRecordBytes: number;
  /** A longer history is not read. */
  maxBytes: number;
}

/**
 * Reads the transactions that a learner is missing, starting with a transaction at or before `zxid` and
 * ending at `last`. Returns none if the logs do not go back that far or have a gap. A SNAP sync leaves a gap,
 * and Apache's server keeps the older logs; such a gap is detected by a snapshot whose transaction is in no
 * log.
 */
export async function loggedHistory(
  env: Pick<Env, 'disk' | 'log'>,
  options: HistoryOptions,
  zxid: number,
  last: number,
): Promise<LoggedTxn[]> {
  const { snapDirectory, logDirectory, maxRecordBytes, maxBytes } = options;
  const first = logsFrom(listLogs(env.disk, logDirectory), zxid)[0];
  if (first === undefined || first.zxid > zxid) return [];
  // One zxid may have two snapshots with different compression.
  const snapshots = [...new Set(listSnapshots(env.disk, snapDirectory).map((snapshot) => snapshot.zxid))];
  const oldest = snapshots.at(-1);
  if (oldest === undefined || oldest > zxid) return [];
  const toMeet = snapshots.filter((each) => each > zxid && each <= last);
  let txns: LoggedTxn[] = [];
  let bytes = 0;
  for await (const chunk of scanTxns(env, logDirectory, first.zxid, maxRecordBytes)) {
    for (const txn of chunk) {
      const next = toMeet.at(-1);
      if (next !== undefined && txn.zxid >= next) {
        if (txn.zxid > next) return [];
        toMeet.pop();
      }
      // Keep only the last transaction that the learner has: it proves that the histories match.
      if (txn.zxid <= zxid) txns = [];
      else bytes += txn.payload.length;
      if (bytes > maxBytes) return [];
      txns.push({ ...txn, payload: Buffer.from(txn.payload) });
      // Later records may be partially written.
      if (txn.zxid >= last) return toMeet.length > 0 ? [] : txns;
    }
  }
  // A snapshot after the end of the logs contains transactions that they lack.
  return toMeet.length > 0 ? [] : txns;
}
