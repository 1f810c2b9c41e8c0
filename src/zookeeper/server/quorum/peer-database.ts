import { ownCopy } from '../../../base/own-bytes.ts';
import type { Env } from '../../../env/env.ts';
import { storedLimitBytes } from '../../../wire/jute/limits.ts';
import type { EncodedTxn, TxnEntry } from '../../../wire/zookeeper/txn-entry.ts';
import { epochOf } from '../../../wire/zookeeper/zxid.ts';
import { DigestCheck } from '../../persistence/digest-check.ts';
import { CannotTruncateError } from '../../persistence/persistence-error.ts';
import type { Recovered } from '../../persistence/recovery.ts';
import { readTreeStream } from '../../persistence/snapshot-reader.ts';
import { treeStream } from '../../persistence/snapshot-writer.ts';
import type { Store } from '../../persistence/store.ts';
import { DataTree, type TxnObserver } from '../../tree/data-tree.ts';
import { CONFIG_PATH } from '../../tree/path.ts';
import { CommittedLog, type HistoryTxn } from '../../zab/committed-log.ts';
import type { History } from '../../zab/synchronisation.ts';
import type { ZooKeeperServerConfig } from '../config/config.ts';
import { StoreStorage } from '../core/store-storage.ts';
import { estimateLastCommitted, TreeSample } from './divergence.ts';

/** zookeeper.snapshotSizeFactor: a log larger than this fraction of the snapshot is not sent. */
const LOG_SIZE_FACTOR = 0.33;

const IN_ENSEMBLE =
  'the data of this server differs from that of the server that created the transaction, and may be the only copy. ' +
  "Back up every server's data and compare the znodes. If the leader's are correct, stop this server, move its version-2 " +
  "directories aside and start it again. Otherwise restore all servers from this server's files: see docs/operations/zookeeper-data.md";

export interface PeerDatabaseOptions {
  env: Env;
  config: ZooKeeperServerConfig;
  store: Store;
  observer?: TxnObserver | undefined;
  /** The content of /zookeeper/config. */
  configNode(): { text: string; version: number };
}

/**
 * The database of an ensemble member: tree, sessions, log and recent committed transactions. It is loaded
 * once and kept across elections.
 */
export class PeerDatabase implements History {
  readonly tree: DataTree;
  /** Open sessions with their timeouts in milliseconds. */
  readonly sessionTimeouts = new Map<bigint, number>();
  readonly store: Store;
  readonly storage: StoreStorage;
  private readonly options: PeerDatabaseOptions;
  private readonly committedLog: CommittedLog;
  private readonly digests: DigestCheck;
  private broken = false;
  private wantsTree = false;
  /** The digest mismatches of trees that a leader's snapshot has since replaced. */
  private earlierMismatches = 0;
  /** The last commit since the data was loaded or replaced. The files do not record which transactions were committed. */
  private seenCommitZxid: number | undefined;

  private constructor(options: PeerDatabaseOptions) {
    const { env, config, store, observer } = options;
    this.options = options;
    this.committedLog = new CommittedLog();
    this.store = store;
    this.tree = new DataTree({
      observer,
      extendedTypes: config.extendedTypesEnabled,
      digest: config.digestEnabled,
      random: env.random,
    });
    const { tree, sessionTimeouts } = this;
    this.digests = new DigestCheck(tree, env.log, IN_ENSEMBLE);
    this.storage = new StoreStorage({ env, config, store, tree, sessionTimeouts });
  }

  static async load(options: PeerDatabaseOptions): Promise<PeerDatabase> {
    const database = new PeerDatabase(options);
    database.adopt(await options.store.recover(database.tree, database.onTxn));
    return database;
  }

  /** True while the tree in memory does not match the disk. It must be reloaded before any other use. */
  get isBroken(): boolean {
    return this.broken;
  }

  /**
   * Whether a truncation failed because the files do not go back far enough, so a SNAP sync is needed. The
   * files are kept until then, because they count in elections.
   */
  get needsTree(): boolean {
    return this.wantsTree;
  }

  get lastProcessedZxid(): number {
    return this.tree.lastProcessedZxid;
  }

  committed(): readonly HistoryTxn[] {
    return this.committedLog.list();
  }

  /**
   * Calls `use` with the logged transactions from `zxid` up to the committed log. As in Apache, an unreadable
   * log is treated as empty.
   */
  async readLogged(zxid: number, use: (txns: readonly HistoryTxn[]) => void): Promise<void> {
    const { committedLog } = this;
    const release = committedLog.hold();
    const last = committedLog.list()[0]?.zxid ?? this.lastProcessedZxid;
    const txns = await this.readHistory(zxid, last).catch((error: unknown) => {
      this.options.env.log.warn('cannot read the transaction log for a learner: sending a snapshot instead', {
        error: String(error),
      });
      return [];
    });
    use(txns);
    release();
  }

  private async readHistory(zxid: number, last: number): Promise<readonly HistoryTxn[]> {
    const { store } = this;
    return store.readHistory(zxid, last, store.newestSnapshotBytes() * LOG_SIZE_FACTOR);
  }

  /** Records a transaction that has been applied. At the end of a term, uncommitted ones are applied too. */
  remember({ entry, payload }: EncodedTxn, state: 'committed' | 'uncommitted' = 'committed'): void {
    if (state === 'committed') this.seenCommitZxid = entry.header.zxid;
    this.committedLog.add({ zxid: entry.header.zxid, payload });
    this.storage.transactionsApplied(1);
  }

  /**
   * Detects diverged replicas. Call it after applying a transaction, and only once the tree is known to match
   * the leader's. A fuzzy tree from a SNAP sync matches from UPTODATE on, when all earlier commits have
   * arrived.
   */
  checkDigest({ entry }: EncodedTxn): void {
    const { mismatches } = this.digests;
    this.digests.afterTxn(entry);
    this.storage.metrics.digestMismatches += this.digests.mismatches - mismatches;
  }

  /** Serializes the tree for a learner. */
  treeStream(): Generator<Buffer> {
    return treeStream(this.tree, this.sessionTimeouts, this.store.pace);
  }

  /** Writes the configuration to /zookeeper/config. As in Apache, each server does this locally. */
  writeConfigNode(): void {
    const { text, version } = this.options.configNode();
    const timeMs = this.options.env.clock.nowMs();
    this.tree.setData(CONFIG_PATH, Buffer.from(text), { version: -1, zxid: version, timeMs });
  }

  /**
   * Truncates everything after `zxid`. Throws CannotTruncateError, with nothing changed, or another
   * PersistenceError.
   */
  async truncate(zxid: number, leaderEpoch: number): Promise<void> {
    await this.storage.quiesce();
    // A leader truncates its own proposals only while they are outstanding, which rarely outlasts a restart of this server.
    const isEpochReused =
      this.seenCommitZxid === undefined && leaderEpoch === epochOf(this.lastProcessedZxid);
    const keep =
      isEpochReused || zxid < this.lastCommitted() ? { sessions: this.sessionTimeouts } : undefined;
    this.broken = true;
    const kept = [...this.committedLog.list()];
    this.committedLog.clear();
    try {
      this.adopt(await this.store.truncateAfter(zxid, this.tree, this.onTxn, keep));
    } catch (error) {
      if (!(error instanceof CannotTruncateError)) throw error;
      for (const txn of kept) this.committedLog.add(txn);
      this.broken = false;
      this.wantsTree = true;
      throw error;
    }
    this.tree.lastProcessedZxid = zxid;
    this.seenCommitZxid = zxid;
    this.broken = false;
  }

  /** Reloads an invalid tree from disk. */
  async reload(): Promise<void> {
    await this.storage.quiesce();
    this.committedLog.clear();
    this.adopt(await this.store.reload(this.tree, this.onTxn));
    this.broken = false;
  }

  /** Replaces the tree and the files with the leader's tree. Resolves with the bytes that followed it. */
  async replace(zxid: number, chunks: AsyncIterable<Buffer>): Promise<Buffer> {
    await this.storage.quiesce();
    const { digestMismatches } = this.storage.metrics;
    const sample = new TreeSample(this.tree, this.lastCommitted(), digestMismatches > this.earlierMismatches);
    this.broken = true;
    this.committedLog.clear();
    const { maxBufferBytes, maxBufferExtraBytes } = this.options.config;
    const maxBytes = storedLimitBytes(maxBufferBytes, maxBufferExtraBytes);
    const { sessions, rest } = await readTreeStream(chunks, this.tree, maxBytes);
    this.tree.lastProcessedZxid = zxid;
    this.takeSessions(sessions);
    this.writeConfigNode();
    await this.store.replaceBy(this.tree, this.sessionTimeouts, sample.copyKind(this.tree));
    this.storage.replaced();
    this.earlierMismatches = digestMismatches;
    this.seenCommitZxid = undefined;
    this.broken = false;
    this.wantsTree = false;
    return rest;
  }

  private lastCommitted(): number {
    const { tickTimeMs, ensemble } = this.options.config;
    return this.seenCommitZxid ?? estimateLastCommitted(this, tickTimeMs * (ensemble?.syncLimit ?? 0));
  }

  private readonly onTxn = (entry: TxnEntry, payload: Buffer): void => {
    this.committedLog.add({ zxid: entry.header.zxid, payload: ownCopy(payload) });
  };

  private adopt(recovered: Recovered): void {
    this.takeSessions(recovered.sessions);
    this.storage.recovered(recovered);
    this.writeConfigNode();
  }

  private takeSessions(sessions: ReadonlyMap<bigint, number>): void {
    this.sessionTimeouts.clear();
    for (const [id, timeoutMs] of sessions) this.sessionTimeouts.set(id, timeoutMs);
  }
}
