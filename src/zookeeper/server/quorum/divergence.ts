/**
 * Estimates whether a synchronization discards committed data. ZAB rules that out unless a majority has lost its data, so
 * the protocol does not report it. The estimates decide only which files are kept, never what is served.
 */
import { OpCode } from '../../../wire/zookeeper/op-codes.ts';
import { decodeTxnEntry } from '../../../wire/zookeeper/txn-entry.ts';
import { counterOf, epochOf } from '../../../wire/zookeeper/zxid.ts';
import type { CopyKind } from '../../persistence/set-aside.ts';
import type { DataTree } from '../../tree/data-tree.ts';
import type { History } from '../../zab/synchronisation.ts';

const SAMPLED_ZNODES = 1000;

/** The last transaction that was probably committed, or 0. A leader resigns if a proposal has no quorum for `syncTimeoutMs`. */
export function estimateLastCommitted(history: History, syncTimeoutMs: number): number {
  const { lastProcessedZxid } = history;
  // A standalone server commits everything that it logs.
  if (epochOf(lastProcessedZxid) === 0) return lastProcessedZxid;
  const headers = history.committed().map(({ payload }) => decodeTxnEntry(payload).header);
  const lastTimeMs = headers.at(-1)?.time ?? 0;
  const nextTypes = new Map<bigint, number>();
  for (const { zxid, time, type, clientId } of [...headers].reverse()) {
    const nextType = nextTypes.get(clientId);
    // A client waits for its session before it writes, and for its writes before it closes the session.
    const wasAnswered =
      type === OpCode.createSession ? nextType !== undefined : nextType === OpCode.closeSession;
    if (wasAnswered || lastTimeMs - time > 2 * syncTimeoutMs) return zxid;
    nextTypes.set(clientId, type);
  }
  // Earlier transactions are in a snapshot, or were followed by hundreds of others.
  const earlier = headers[0] === undefined ? lastProcessedZxid : headers[0].zxid - 1;
  return counterOf(earlier) === 0 ? 0 : earlier;
}

/** A summary of a tree that is about to be replaced by the leader's. */
export class TreeSample {
  private readonly lastZxid: number;
  private readonly committedZxid: number;
  private readonly digest: bigint;
  /** The persistent znodes nearest to the root. */
  private readonly stats = new Map<string, ReturnType<DataTree['statOf']>>();
  private readonly hasAllZnodes: boolean;
  private readonly hadDigestMismatch: boolean;

  constructor(tree: DataTree, committedZxid: number, hadDigestMismatch: boolean) {
    this.hadDigestMismatch = hadDigestMismatch;
    this.lastZxid = tree.lastProcessedZxid;
    this.committedZxid = committedZxid;
    this.digest = tree.digest;
    const paths = ['/'];
    for (const path of paths) {
      const node = tree.get(path);
      if (node === undefined || path === '/zookeeper') continue;
      const stat = tree.statOf(node);
      if (stat.ephemeralOwner === 0n) this.stats.set(path, stat);
      if (paths.length === SAMPLED_ZNODES) continue;
      for (const name of node.childNames().slice(0, SAMPLED_ZNODES - paths.length))
        paths.push(path === '/' ? `/${name}` : `${path}/${name}`);
    }
    this.hasAllZnodes = paths.length < SAMPLED_ZNODES;
  }

  /** Whether the other tree is known to have every persistent znode, with the same data and ACL. */
  private isContainedIn(other: DataTree): boolean {
    const fields = ['czxid', 'ctime', 'mzxid', 'mtime', 'aversion'] as const;
    return (
      this.hasAllZnodes &&
      [...this.stats].every(([path, own]) => {
        const node = other.get(path);
        return node !== undefined && fields.every((field) => other.statOf(node)[field] === own[field]);
      })
    );
  }

  /** How to keep the sampled tree's files. Undefined if they hold nothing that `leaderTree` lacks. */
  copyKind(leaderTree: DataTree): CopyKind | undefined {
    if (this.lastZxid === 0 || (leaderTree.hasDigest && leaderTree.digest === this.digest)) return undefined;
    if (this.hadDigestMismatch || leaderTree.lastProcessedZxid < this.committedZxid) return 'diverged';
    // The zxids of a standalone server come from no common leader, so they do not show that it is only behind.
    if (epochOf(this.lastZxid) === 0 && !this.isContainedIn(leaderTree)) return 'diverged';
    let inCommon = 0;
    for (const [path, own] of this.stats) {
      const node = leaderTree.get(path);
      const theirs = node === undefined ? undefined : leaderTree.statOf(node);
      if (theirs?.czxid !== own.czxid || theirs.ctime !== own.ctime) continue;
      inCommon++;
      for (const field of ['mzxid', 'pzxid'] as const)
        if (theirs[field] < own[field] && own[field] <= this.committedZxid) return 'diverged';
    }
    // All trees have the root in common.
    return inCommon === 1 && this.stats.size > 1 ? 'diverged' : 'replaced';
  }
}
