import type { Log } from '../../env/log.ts';
import type { ZxidDigest } from '../../wire/zookeeper/snapshot.ts';
import type { TxnEntry } from '../../wire/zookeeper/txn-entry.ts';
import { epochOf } from '../../wire/zookeeper/zxid.ts';

/** Version of the tree digest that can be compared (DigestCalculator). */
const DIGEST_VERSION = 2;
/** Mismatches logged one by one; after a first one nearly every transaction mismatches. */
const MAX_LOGGED = 10;

const IN_REPLAY = 'the digest of the tree is not what it was when the transaction was first applied';

/** The tree whose digest is checked. */
export interface DigestedTree {
  readonly digest: bigint;
  readonly hasDigest: boolean;
}

interface Mismatch {
  readonly zxid: number;
  readonly expected: bigint;
  readonly actual: bigint;
}

/**
 * Compares the tree's digest with those of transactions, in the log while it is replayed, and as they are committed. A
 * mismatch is reported and counted, but not fatal, as in Apache.
 *
 * Over a fuzzy snapshot the digests can only agree from the transaction on that its own digest belongs to
 * (DataTree.compareDigest). A tree that a leader has sent is fuzzy too, and how far it is ahead nobody has written down: what
 * does not agree at first counts only when nothing behind it does.
 */
export class DigestCheck {
  /** Transactions after which the tree had another digest than where they were first applied. */
  mismatches = 0;
  private readonly tree: DigestedTree;
  private readonly log: Log;
  private readonly meaning: string;
  /** Digest of the snapshot that the replay has not reached yet. */
  private awaited: ZxidDigest | undefined;
  /** How much has not agreed since a snapshot was loaded, and the first of it; undefined once something has. */
  private early: { count: number; readonly first: Mismatch[] } | undefined;
  /** The snapshot does not say of which transaction it has the last change. */
  private isEndUnknown = false;

  /** `meaning` is what a mismatch tells, with the remedy, for the log. */
  constructor(tree: DigestedTree, log: Log, meaning = IN_REPLAY) {
    this.tree = tree;
    this.log = log;
    this.meaning = meaning;
  }

  /** Begins with a loaded snapshot. A digest of an earlier transaction says nothing about it. */
  afterSnapshot(snapshotZxid: number, digest: ZxidDigest | undefined): void {
    if (!this.tree.hasDigest) return;
    this.early = { count: 0, first: [] };
    this.isEndUnknown = snapshotZxid > 0 && (digest === undefined || digest.zxid <= 0);
    if (digest === undefined || digest.zxid <= 0 || digest.zxid < snapshotZxid) return;
    this.awaited = digest;
    this.reach(snapshotZxid);
  }

  afterTxn({ header, digest }: TxnEntry): void {
    if (!this.tree.hasDigest) return;
    this.reach(header.zxid);
    if (this.awaited !== undefined || digest === undefined || digest.version !== DIGEST_VERSION) return;
    const { treeDigest: expected } = digest;
    const { digest: actual } = this.tree;
    if (expected === actual) {
      this.early = undefined;
      return;
    }
    const mismatch = { zxid: header.zxid, expected, actual };
    if (this.early === undefined) this.report(mismatch);
    else if (this.early.count++ < MAX_LOGGED) this.early.first.push(mismatch);
  }

  /** Call when the replay is over. */
  end(lastZxid: number): void {
    const { early = { count: 0, first: [] }, awaited } = this;
    this.early = undefined;
    const [first] = early.first;
    // A tree is ahead by transactions of the leader that has sent it, never by those of the next one.
    const isAhead = this.isEndUnknown && first !== undefined && epochOf(first.zxid) === epochOf(lastZxid);
    if (awaited !== undefined || isAhead) {
      this.log.warn('the log ends before the last transaction that the snapshot may have something of', {
        lastZxid,
        digestZxid: awaited?.zxid,
      });
      return;
    }
    for (const mismatch of early.first) this.report(mismatch);
    this.mismatches += early.count - early.first.length;
  }

  private reach(zxid: number): void {
    if (this.awaited === undefined || zxid < this.awaited.zxid) return;
    const { zxid: awaitedZxid, digestVersion, digest: expected } = this.awaited;
    this.awaited = undefined;
    // The first zxid of an epoch is no transaction. What follows has a digest of its own.
    if (zxid !== awaitedZxid) return;
    const { digest: actual } = this.tree;
    if (digestVersion === DIGEST_VERSION && expected !== actual) this.report({ zxid, expected, actual });
  }

  private report({ zxid, expected, actual }: Mismatch): void {
    this.mismatches++;
    if (this.mismatches > MAX_LOGGED) return;
    this.log.error(this.meaning, {
      zxid: `0x${zxid.toString(16)}`,
      expected: expected.toString(),
      actual: actual.toString(),
    });
  }
}
