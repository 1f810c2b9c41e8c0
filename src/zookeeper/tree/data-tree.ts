import { assert } from '../../base/assert.ts';
import type { ByteReader } from '../../base/byte-reader.ts';
import type { Random } from '../../env/random.ts';
import type { ACL, Stat, StatPersisted } from '../../wire/zookeeper/data.ts';
import { ErrorCode } from '../../wire/zookeeper/errors.ts';
import {
  formatUsage,
  LIMIT_NODE,
  parseStatsTrack,
  QUOTA_PATH,
  USAGE_NODE,
  usagePath,
} from '../../wire/zookeeper/quota.ts';
import { OPEN_ACL_ID } from '../../wire/zookeeper/snapshot.ts';
import type { TxnEntry } from '../../wire/zookeeper/txn-entry.ts';
import { AclCache, READ_ACL } from './acl-cache.ts';
import { type EphemeralKind, ephemeralKind } from './ephemeral-type.ts';
import { Nodes } from './nodes.ts';
import { DataNode, type LeafSink, newStat, wireStat } from './packed/data-node.ts';
import { CONFIG_PATH, childName, parentPath, SYSTEM_PATH } from './path.ts';
import { QuotaPaths } from './quota-paths.ts';
import { nodeDigest, TreeDigest } from './tree-digest.ts';

/**
 * Notified synchronously of changes. The ACL determines who may see the event; for a deleted node, it is its
 * last ACL. Every creation and deletion also changes the parent's children.
 */
export interface TreeListener {
  nodeCreated(change: NodeChange): void;
  nodeDeleted(change: NodeChange): void;
  dataChanged(path: string, acl: readonly ACL[], zxid: number): void;
}

export interface NodeChange {
  path: string;
  acl: readonly ACL[];
  parentPath: string;
  parentAcl: readonly ACL[];
  zxid: number;
}

/**
 * Called after every applied transaction, including during replay. Used by tests that check whole servers.
 */
export type TxnObserver = (tree: DataTree, entry: TxnEntry) => void;

export interface DataTreeOptions {
  observer?: TxnObserver | undefined;
  /** zookeeper.extendedTypesEnabled: whether TTL nodes exist. */
  extendedTypes?: boolean;
  /** zookeeper.digest.enabled: whether to keep the tree digest. */
  digest?: boolean;
  /**
   * Source of the key for hashing names. Without it, clients could choose colliding names to slow lookups.
   */
  random?: Random;
}

export interface CreateNode {
  path: string;
  data: Buffer | null;
  acl: readonly ACL[] | null;
  ephemeralOwner: bigint;
  /** The parent's new cversion. -1 increments the current one (logs from before 3.4). */
  parentCVersion: number;
  zxid: number;
  timeMs: number;
}

const BELOW_SYSTEM = `${SYSTEM_PATH}/`;
const BELOW_QUOTA = `${QUOTA_PATH}/`;
const NO_PATHS: ReadonlySet<string> = new Set();

/**
 * The in-memory znode tree and the operations that transactions apply to it (DataTree of ZooKeeper 3.9).
 * Operations are idempotent and return error codes instead of throwing, so the log can be replayed over a
 * fuzzy snapshot. A returned node is valid until its next change and must not be modified.
 */
export class DataTree {
  /** Zxid of the last transaction applied. */
  lastProcessedZxid = 0;
  private readonly nodes: Nodes;
  private readonly acls = new AclCache();
  private readonly ephemerals = new Map<bigint, Set<string>>();
  private readonly containerPaths = new Set<string>();
  private readonly ttlPaths = new Set<string>();
  private readonly quotas = new QuotaPaths();
  private readonly treeDigest = new TreeDigest();
  private readonly keepsDigest: boolean;
  readonly extendedTypes: boolean;
  readonly observer: TxnObserver | undefined;
  private listener: TreeListener | undefined;
  private dataBytes = 0;
  /** Quota paths found during a restore. */
  private restoredQuotas: string[] = [];

  constructor(options: DataTreeOptions = {}) {
    this.nodes = new Nodes(options.random?.bytes(8));
    this.observer = options.observer;
    this.extendedTypes = options.extendedTypes ?? false;
    this.keepsDigest = options.digest ?? true;
    this.addSystemNodes();
  }

  private addSystemNodes(): void {
    for (const path of ['/', SYSTEM_PATH, QUOTA_PATH]) this.addSystemNode(path, OPEN_ACL_ID, 0);
    this.addSystemNode(CONFIG_PATH, this.acls.take(READ_ACL), -1);
  }

  private addSystemNode(path: string, acl: number, aversion: number): void {
    const node = new DataNode(Buffer.alloc(0), acl, { ...newStat(0, 0, 0n), aversion });
    this.countDigest(path, node);
    this.nodes.add(path, node);
    this.dataBytes += path.length;
  }

  /** Sets the single listener. Call it after loading, because a replay triggers no watches. */
  listen(listener: TreeListener): void {
    this.listener = listener;
  }

  // Reading

  /** The empty path is another name of the root. */
  get(path: string): DataNode | undefined {
    return this.nodes.get(path === '' ? '/' : path);
  }

  aclOf(node: DataNode): readonly ACL[] {
    return this.acls.resolve(node.acl);
  }

  statOf(node: DataNode): Stat {
    return wireStat(node, this.kindOf(node.stat) === 'ephemeral');
  }

  kindOf(stat: StatPersisted): EphemeralKind {
    return ephemeralKind(stat.ephemeralOwner, this.extendedTypes);
  }

  /** Counts the root twice, like Apache, so that existing alert thresholds still apply. */
  get nodeCount(): number {
    return this.nodes.size + 1;
  }

  get aclCount(): number {
    return this.acls.size;
  }

  /** Characters of all paths plus bytes of all data. */
  get approximateDataBytes(): number {
    return this.dataBytes;
  }

  get ephemeralCount(): number {
    let count = 0;
    for (const paths of this.ephemerals.values()) count += paths.size;
    return count;
  }

  /** Sum of all node digests modulo 2^64, signed; 0 when digests are off. */
  get digest(): bigint {
    return this.treeDigest.value;
  }

  get hasDigest(): boolean {
    return this.keepsDigest;
  }

  /** The node's share of the tree digest. */
  digestOf(_path: string, node: DataNode): number {
    return node.digest;
  }

  ephemeralsOf(sessionId: bigint): ReadonlySet<string> {
    return this.ephemerals.get(sessionId) ?? NO_PATHS;
  }

  /** Sessions that own ephemerals, with their paths. */
  sessionsWithEphemerals(): Iterable<[sessionId: bigint, paths: ReadonlySet<string>]> {
    return this.ephemerals;
  }

  containers(): Iterable<string> {
    return this.containerPaths;
  }

  ttlNodes(): Iterable<string> {
    return this.ttlPaths;
  }

  /** The deepest path with a quota at or above `path`. */
  quotaCovering(path: string): string | undefined {
    return this.quotas.covering(path);
  }

  quotaPaths(): Iterable<string> {
    return this.quotas.values();
  }

  /** Number of nodes below `path`, at any depth. */
  descendantCount(path: string): number {
    return path === '/' ? this.nodes.size - 1 : this.nodes.countBelow(path);
  }

  // Changing

  /**
   * Returns NONODE if the parent is missing. On NODEEXISTS, the existing node gets the new ACL, as replay
   * requires.
   */
  createNode(create: CreateNode): DataNode | ErrorCode {
    const { path, zxid } = create;
    const parentKey = parentPath(path);
    const parent = this.nodes.parentOf(path);
    if (parent === undefined || parentKey === undefined) return ErrorCode.NONODE;
    const existing = this.nodes.get(path);
    if (existing !== undefined) {
      this.replaceAcl(existing, create.acl);
      this.nodes.put(path, existing);
      this.raiseCversion(parentKey, parent, create.parentCVersion, zxid);
      return ErrorCode.NODEEXISTS;
    }
    this.raiseCversion(parentKey, parent, create.parentCVersion, zxid);
    const name = childName(path);
    const stat = newStat(zxid, create.timeMs, create.ephemeralOwner);
    const node = new DataNode(create.data, this.acls.take(create.acl), stat);
    this.countDigest(path, node);
    this.nodes.add(path, node);
    this.dataBytes += sizeOf(path, node.data);
    this.trackKind(path, stat);
    this.countCreatedForQuota(path, parentKey, name, node);
    if (this.listener !== undefined) {
      const acl = this.aclOf(node);
      this.listener.nodeCreated({ path, acl, parentPath: parentKey, parentAcl: this.aclOf(parent), zxid });
    }
    return node;
  }

  /**
   * Returns NONODE for a missing node but still advances the parent's pzxid, as replay requires. Only a
   * replay can find children here. They belong to a later node with this name and are recreated with it, so
   * they are deleted. DataTree of 3.9.5 leaves them as orphans.
   */
  deleteNode(path: string, zxid: number): ErrorCode {
    const parentKey = parentPath(path);
    const parent = this.nodes.parentOf(path);
    if (parent === undefined || parentKey === undefined) return ErrorCode.NONODE;
    const name = childName(path);
    if (zxid > parent.stat.pzxid) {
      this.treeDigest.remove(parent.digest);
      parent.stat.pzxid = zxid;
      this.countDigest(parentKey, parent);
    }
    const node = this.nodes.get(path);
    if (node === undefined) return ErrorCode.NONODE;
    // During replay, the node may have children that a fuzzy snapshot took from a later state.
    if (node.childCount > 0) this.deleteBelow(path);
    this.treeDigest.remove(node.digest);
    this.nodes.delete(path);
    const acl = this.aclOf(node);
    this.acls.release(node.acl);
    this.dataBytes -= sizeOf(path, node.data);
    this.untrackKind(path, node.stat);
    if (name === LIMIT_NODE && parentKey.startsWith(BELOW_QUOTA)) {
      this.quotas.delete(parentKey.slice(QUOTA_PATH.length));
    }
    this.countUsage(path, -1, node.data === null ? 0 : -node.data.length);
    this.listener?.nodeDeleted({ path, acl, parentPath: parentKey, parentAcl: this.aclOf(parent), zxid });
    return ErrorCode.OK;
  }

  private deleteBelow(path: string): void {
    const [, ...below] = [...this.nodes.walk(path)].map(([each]) => each);
    for (const each of below.reverse()) this.deleteNode(each, 0);
  }

  setData(
    path: string,
    data: Buffer | null,
    change: { version: number; zxid: number; timeMs: number },
  ): ErrorCode {
    return this.changeData(path, data, change) === undefined ? ErrorCode.NONODE : ErrorCode.OK;
  }

  /** @internal Like {@link setData}, but returns the changed node, or undefined if it is missing. */
  changeData(
    path: string,
    data: Buffer | null,
    change: { version: number; zxid: number; timeMs: number },
  ): DataNode | undefined {
    let growth = 0;
    const node = this.nodes.change(path, (node) => {
      growth = (data === null ? 0 : data.length) - (node.data === null ? 0 : node.data.length);
      this.treeDigest.remove(node.digest);
      node.data = data;
      node.stat.mtime = change.timeMs;
      node.stat.mzxid = change.zxid;
      node.stat.version = change.version;
      this.countDigest(path, node);
    });
    if (node === undefined) return undefined;
    this.dataBytes += growth;
    this.countUsage(path, 0, growth);
    this.listener?.dataChanged(path, this.aclOf(node), change.zxid);
    return node;
  }

  setAcl(path: string, acl: readonly ACL[] | null, version: number): ErrorCode {
    const node = this.nodes.get(path);
    if (node === undefined) return ErrorCode.NONODE;
    this.replaceAcl(node, acl);
    this.treeDigest.remove(node.digest);
    node.stat.aversion = version;
    this.countDigest(path, node);
    this.nodes.put(path, node);
    return ErrorCode.OK;
  }

  /**
   * Deletes the ephemerals of a session: those that the transaction lists, then those that only this tree
   * knows of (logs from before 3.6 list none).
   */
  closeSession(sessionId: bigint, zxid: number, listed: readonly (string | null)[]): void {
    for (const path of listed) if (path !== null) this.deleteNode(path, zxid);
    for (const path of [...this.ephemeralsOf(sessionId)]) this.deleteNode(path, zxid);
    this.ephemerals.delete(sessionId);
  }

  /**
   * Never lowers the cversion during replay. The counter wraps around at the int32 limit; DataTree of 3.9.5
   * gets stuck there and gives every sequential node the same name.
   */
  private raiseCversion(path: string, node: DataNode, cversion: number, zxid: number): void {
    const wanted = cversion === -1 ? (node.stat.cversion + 1) | 0 : cversion;
    if (((wanted - node.stat.cversion) | 0) <= 0) return;
    this.treeDigest.remove(node.digest);
    node.stat.cversion = wanted;
    node.stat.pzxid = zxid;
    this.countDigest(path, node);
  }

  private replaceAcl(node: DataNode, acl: readonly ACL[] | null): void {
    const old = node.acl;
    node.acl = this.acls.take(acl);
    this.acls.release(old);
  }

  private trackKind(path: string, stat: StatPersisted): void {
    if (stat.ephemeralOwner === 0n) return;
    const kind = this.kindOf(stat);
    if (kind === 'container') this.containerPaths.add(path);
    else if (kind === 'ttl') this.ttlPaths.add(path);
    else {
      const paths = this.ephemerals.get(stat.ephemeralOwner);
      if (paths === undefined) this.ephemerals.set(stat.ephemeralOwner, new Set([path]));
      else paths.add(path);
    }
  }

  private untrackKind(path: string, stat: StatPersisted): void {
    if (stat.ephemeralOwner === 0n) return;
    this.containerPaths.delete(path);
    this.ttlPaths.delete(path);
    const paths = this.ephemerals.get(stat.ephemeralOwner);
    if (paths?.delete(path) && paths.size === 0) this.ephemerals.delete(stat.ephemeralOwner);
  }

  // Digest

  private countDigest(path: string, node: DataNode): void {
    if (!this.keepsDigest) return;
    node.digest = nodeDigest(path, node.data, node.stat);
    this.treeDigest.add(node.digest);
  }

  // Quotas

  private countCreatedForQuota(path: string, parentKey: string, name: string, node: DataNode): void {
    if (parentKey.startsWith(BELOW_QUOTA)) {
      const limited = parentKey.slice(QUOTA_PATH.length);
      if (name === LIMIT_NODE) this.quotas.add(limited);
      if (name === USAGE_NODE) this.recountUsage(limited);
    }
    this.countUsage(path, 1, node.data === null ? 0 : node.data.length);
  }

  /** Each server updates usage nodes locally, without a transaction, version change or watch event. */
  private countUsage(path: string, nodes: number, bytes: number): void {
    const limited = this.quotas.covering(path);
    if (limited === undefined) return;
    const usageNode = this.nodes.get(usagePath(limited));
    if (usageNode === undefined) return;
    const usage = parseStatsTrack(usageNode.data);
    this.setUsage(limited, usageNode, usage.count + nodes, usage.bytes + bytes);
  }

  private setUsage(limited: string, usageNode: DataNode, count: number, bytes: number): void {
    const data = formatUsage(count, bytes);
    this.dataBytes += data.length - (usageNode.data?.length ?? 0);
    usageNode.data = data;
    this.nodes.put(usagePath(limited), usageNode);
  }

  private recountUsage(limited: string): void {
    const usageNode = this.nodes.get(usagePath(limited));
    if (usageNode === undefined) return;
    let count = 0;
    let bytes = 0;
    for (const [, node] of this.nodes.walk(limited)) {
      count++;
      bytes += node.data === null ? 0 : node.data.length;
    }
    this.setUsage(limited, usageNode, count, bytes);
  }

  // Snapshots

  /** The ACLs in use, by the id in each node's `acl`. A snapshot lists them before the nodes. */
  snapshotAcls(): Iterable<[id: number, acl: readonly ACL[]]> {
    return this.acls.entries();
  }

  /**
   * Yields every node, parents first, with the root as the empty path. If the tree changes during iteration,
   * the result is a fuzzy snapshot that log replay completes. Copy or encode each node before requesting the
   * next. With a sink, most leaves are written there instead, in order.
   */
  snapshotNodes(sink?: LeafSink): Iterable<[path: string, node: DataNode]> {
    return this.nodes.walk('/', sink);
  }

  /** Resets the tree to that of a new database. */
  reset(): void {
    this.beginRestore();
    this.addSystemNodes();
    this.lastProcessedZxid = 0;
  }

  /** Empties the tree, to be filled by restoreAcl, restoreNode and endRestore, in this order. */
  beginRestore(): void {
    this.nodes.clear();
    this.acls.clear();
    this.ephemerals.clear();
    this.containerPaths.clear();
    this.ttlPaths.clear();
    this.quotas.clear();
    this.treeDigest.clear();
    this.dataBytes = 0;
    this.restoredQuotas = [];
  }

  restoreAcl(id: number, acl: readonly ACL[]): void {
    this.acls.restore(id, acl);
  }

  /**
   * Adds a node. Parents must come first, with the root as the empty path. Returns false if the parent is
   * missing, which leaves the tree unusable.
   */
  restoreNode(path: string, data: Buffer | null, aclId: number, stat: StatPersisted): boolean {
    const key = path === '' ? '/' : path;
    const node = new DataNode(data, this.acls.takeRestored(aclId), stat);
    this.countDigest(key, node);
    if (!this.nodes.add(key, node)) return false;
    if (key !== '/') this.trackKind(key, stat);
    this.dataBytes += sizeOf(key, data);
    if (key.startsWith(BELOW_QUOTA) && childName(key) === LIMIT_NODE) {
      this.restoredQuotas.push(key.slice(QUOTA_PATH.length, -LIMIT_NODE.length - 1));
    }
    return true;
  }

  /** After `restoreNode` of `path`, loads the following siblings directly from the snapshot's bytes. */
  restoreSiblings(path: string, reader: ByteReader): void {
    // System nodes hold quotas and have no digest, so they take the normal path.
    if (path.startsWith(BELOW_SYSTEM)) return;
    const accounts = {
      acls: this.acls,
      digest: this.keepsDigest ? this.treeDigest : undefined,
      dataBytes: 0,
    };
    this.nodes.addRun(path, reader, accounts);
    this.dataBytes += accounts.dataBytes;
  }

  /** Rebuilds the quotas and their usage, and removes unused ACLs. */
  endRestore(): void {
    assert(this.nodes.get('/') !== undefined, 'the restored tree has no root');
    for (const limited of this.restoredQuotas.splice(0)) {
      this.quotas.add(limited);
      this.recountUsage(limited);
    }
    this.acls.purgeUnused();
  }
}

function sizeOf(path: string, data: Buffer | null): number {
  return path.length + (data === null ? 0 : data.length);
}
