import { follows } from '../../wire/zookeeper/zxid.ts';
import { counterOf, epochOf } from '../pipeline/zxid.ts';
import type { HistoryTxn } from './committed-log.ts';

/** The leader's transaction history. */
export interface History {
  /** The last transaction in the tree. */
  readonly lastProcessedZxid: number;
  /** The most recent committed transactions, without gaps, oldest first. */
  committed(): readonly HistoryTxn[];
}

/**
 * How a learner is synced. DIFF sends the missing transactions, TRUNC first removes extra ones, and SNAP
 * sends the whole tree.
 */
export type SyncPlan =
  | { readonly type: 'DIFF' | 'TRUNC'; readonly zxid: number; readonly txns: readonly HistoryTxn[] }
  | { readonly type: 'SNAP' };

const SNAP: SyncPlan = { type: 'SNAP' };

/**
 * Chooses a sync plan from the learner's last zxid (LearnerHandler.syncFollower):
 * - In epoch 0: SNAP, unlike Apache. Standalone servers give the same zxids to different transactions.
 * - Equal to the leader's: an empty DIFF.
 * - Ahead of the leader: TRUNC, unless it is the first zxid of an epoch, which is in no log.
 * - Within the committed log: DIFF, or TRUNC if the leader does not have that exact zxid.
 * - Older: the same, using the log on disk.
 * - Otherwise, or if the transactions have a gap: SNAP.
 *
 * Returns undefined if it needs `logged`: the transactions on disk from one at or before the learner's zxid
 * up to the committed log. Pass an empty list if the log does not go back that far or a snapshot is cheaper.
 */
export function planSync(
  peerLastZxid: number,
  history: History,
  logged?: readonly HistoryTxn[],
): SyncPlan | undefined {
  if (peerLastZxid > 0 && epochOf(peerLastZxid) === 0) return SNAP;
  const { lastProcessedZxid } = history;
  const committed = history.committed();
  const minZxid = committed[0]?.zxid ?? lastProcessedZxid;
  const maxZxid = committed.at(-1)?.zxid ?? lastProcessedZxid;
  if (peerLastZxid === lastProcessedZxid) return { type: 'DIFF', zxid: peerLastZxid, txns: [] };
  if (peerLastZxid > maxZxid && !isFirstOfEpoch(peerLastZxid)) {
    return { type: 'TRUNC', zxid: maxZxid, txns: [] };
  }
  if (peerLastZxid >= minZxid && peerLastZxid <= maxZxid) {
    return fromTxns(committed, { peerLastZxid, maxZxid });
  }
  if (peerLastZxid > maxZxid) return SNAP;
  if (logged === undefined) return undefined;
  const isOlder = ({ zxid }: HistoryTxn): boolean =>
    committed.length > 0 ? zxid < minZxid : zxid <= lastProcessedZxid;
  const txns = [...logged.filter(isOlder), ...committed];
  const first = txns[0];
  const last = txns.at(-1);
  if (first === undefined || last === undefined || first.zxid > peerLastZxid) return SNAP;
  if (last.zxid !== lastProcessedZxid && !isFirstOfEpoch(lastProcessedZxid)) return SNAP;
  return fromTxns(txns, { peerLastZxid, maxZxid });
}

function fromTxns(
  txns: readonly HistoryTxn[],
  { peerLastZxid, maxZxid }: { peerLastZxid: number; maxZxid: number },
): SyncPlan {
  const later = txns.findIndex((txn) => txn.zxid > peerLastZxid);
  const at = later === -1 ? txns.length : later;
  const before = txns[at - 1];
  const missing = txns.slice(at);
  if (hasHole(before === undefined ? missing : [before, ...missing])) return SNAP;
  if (before?.zxid === peerLastZxid || isFirstOfEpoch(peerLastZxid)) {
    return { type: 'DIFF', zxid: maxZxid, txns: missing };
  }
  // The learner has a transaction that was never committed. Truncation cannot cross an epoch boundary.
  const next = missing[0];
  if (before === undefined || next === undefined || epochOf(next.zxid) !== epochOf(peerLastZxid)) return SNAP;
  return { type: 'TRUNC', zxid: before.zxid, txns: missing };
}

function hasHole(txns: readonly HistoryTxn[]): boolean {
  return txns.some((txn, i) => {
    const before = txns[i - 1];
    return before !== undefined && !follows(before.zxid, txn.zxid);
  });
}

/**
 * This is the last zxid of a leader that has just started its epoch, and of learners that received its tree.
 */
function isFirstOfEpoch(zxid: number): boolean {
  return counterOf(zxid) === 0;
}
