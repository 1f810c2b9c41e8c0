import { ByteReader } from '../../base/byte-reader.ts';
import { MalformedError } from '../../base/malformed-error.ts';
import { ustring } from '../../wire/jute/types.ts';
import { ErrorCode } from '../../wire/zookeeper/errors.ts';
import { type MultiOp, readMultiRequest } from '../../wire/zookeeper/multi.ts';
import { CreateMode, OpCode } from '../../wire/zookeeper/op-codes.ts';
import {
  CreateRequest,
  CreateTTLRequest,
  DeleteRequest,
  ReconfigRequest,
  SetACLRequest,
  SetDataRequest,
} from '../../wire/zookeeper/protocol.ts';
import { CreateSessionTxn } from '../../wire/zookeeper/txn.ts';
import {
  type EncodedTxn,
  encodedTxn,
  type SubTxn,
  type TxnBody,
  type TxnEntry,
} from '../../wire/zookeeper/txn-entry.ts';
import type { SessionTracker } from '../session/session-tracker.ts';
import type { DataTree } from '../tree/data-tree.ts';
import { changedStat } from '../tree/packed/data-node.ts';
import { parentPath } from '../tree/path.ts';
import { DIGEST_VERSION } from '../tree/tree-digest.ts';
import type { AccessControl } from './access-control.ts';
import { checkReconfig, type EnsembleView } from './check-reconfig.ts';
import {
  type Checked,
  checkCreate,
  checkDelete,
  checkDeleteContainer,
  checkSetAcl,
  checkSetData,
  checkVersion,
  createOfMulti,
  type WriteContext,
} from './check-write.ts';
import { OutstandingChanges } from './outstanding-changes.ts';
import type { QuotaExcess } from './quota-check.ts';
import { isWrite, type Request } from './request.ts';
import type { ZxidSource } from './zxid.ts';

export interface PreparerOptions {
  tree: DataTree;
  sessions: SessionTracker;
  access: AccessControl;
  zxids: ZxidSource;
  /** Maximum transaction size that every server can read. */
  maxTxnBytes: number;
  /** zookeeper.enforceQuota */
  enforceQuota: boolean;
  /** Called for every quota limit that a write would exceed. */
  quotaExceeded?: (excess: QuotaExcess) => void;
  /** reconfigEnabled */
  reconfigEnabled: boolean;
  /** Undefined on a standalone server, which has no ensemble to change. */
  ensemble: EnsembleView | undefined;
}

/** The time of a request on both clocks. */
export interface Now {
  wallMs: number;
  monotonicMs: number;
}

/** The timeout that marks a session as closing. No client can negotiate this value. */
export const ENDING_TIMEOUT_MS = 0;

/** Overhead of one delete in a multi: a type and two lengths. */
const SUB_TXN_BYTES = 12;

/**
 * The first pipeline stage, on the leader or standalone server (PrepRequestProcessor of ZooKeeper 3.9).
 * Validates a request against the tree and all earlier proposals, and turns it into an idempotent transaction
 * with a zxid. A rejected write becomes an error transaction, so that it keeps its place in the order.
 */
export class Preparer {
  readonly changes: OutstandingChanges;
  private readonly options: PreparerOptions;
  /** Sessions whose closing marker has been proposed. */
  private readonly ending = new Set<bigint>();

  constructor(options: PreparerOptions) {
    this.options = options;
    this.changes = new OutstandingChanges(options.tree);
  }

  /**
   * Returns the transaction to propose and sets `request.entry`. Sets `request.refusal` instead if the
   * request is malformed.
   */
  prepare(request: Request, now: Now): EncodedTxn | undefined {
    try {
      const op = readWrite(request);
      const context = this.contextOf(request, this.options.zxids.next(), now.wallMs);
      const txn = this.encode(request, context, this.check(op, context, request, now.monotonicMs));
      request.entry = txn.entry;
      return txn;
    } catch (error) {
      if (!(error instanceof MalformedError)) throw error;
      request.refusal = ErrorCode.MARSHALLINGERROR;
      return undefined;
    }
  }

  /**
   * Rejects a transaction too large for other servers or for log replay. A request can grow when `auth` ACL
   * entries are expanded. In 3.9, such a transaction crashes one leader after another.
   */
  private encode(request: Request, context: WriteContext, checked: Checked): EncodedTxn {
    const txn = encodedTxn(this.entryOf(request, context, checked));
    if (txn.payload.length <= this.options.maxTxnBytes) return txn;
    this.changes.revoke(context.zxid);
    return encodedTxn(this.entryOf(request, context, ErrorCode.MARSHALLINGERROR));
  }

  /**
   * If a closing session has too many ephemerals for one transaction, returns a transaction that deletes some
   * of them. Returns undefined once the session can be closed. The first transaction marks the session as
   * closing, so that after a failover the client cannot resume it with some nodes missing.
   */
  prepareRemoval(request: Request, wallMs: number): EncodedTxn | undefined {
    const { sessions, zxids, maxTxnBytes } = this.options;
    const { sessionId, owner } = request;
    if (sessions.check(sessionId, owner) === ErrorCode.SESSIONMOVED) return undefined;
    const paths: string[] = [];
    let bytes = 0;
    for (const path of this.changes.ephemeralsOf(sessionId)) {
      paths.push(path);
      bytes += Buffer.byteLength(path) + SUB_TXN_BYTES;
      if (bytes > maxTxnBytes / 2) break;
    }
    if (bytes <= maxTxnBytes / 2) return undefined;
    // The last path may exceed the limit, so leave it for the next transaction unless it is the only one.
    if (paths.length > 1) paths.pop();
    sessions.setClosing(sessionId);
    if (!this.ending.has(sessionId)) {
      this.ending.add(sessionId);
      // Use cxid 0, so that this transaction is not taken as the response to the request.
      const mark = { ...request, cxid: 0 };
      const begun: Checked = { type: OpCode.createSession, txn: { timeOut: ENDING_TIMEOUT_MS } };
      return encodedTxn(this.entryOf(mark, this.contextOf(mark, zxids.next(), wallMs), begun));
    }
    // Use no session, for the same reason.
    const own = { ...request, sessionId: 0n, cxid: 0 };
    const context = this.contextOf(own, zxids.next(), wallMs);
    this.removeAll(context, paths);
    const txns = paths.map((path): SubTxn => ({ type: OpCode.delete, txn: { path } }));
    return encodedTxn(this.entryOf(own, context, { type: OpCode.multi, txns }));
  }

  /** Removes leaf nodes. Each parent is updated once, because there may be hundreds of thousands of nodes. */
  private removeAll({ zxid }: WriteContext, paths: readonly string[]): void {
    const { changes } = this;
    const removed = new Map<string, number>();
    for (const path of paths) {
      const node = changes.get(path);
      if (node === undefined) continue;
      changes.remove(zxid, node);
      const parentKey = parentPath(path) ?? '/';
      removed.set(parentKey, (removed.get(parentKey) ?? 0) + 1);
    }
    for (const [parentKey, count] of removed) {
      const parent = changes.get(parentKey);
      if (parent === undefined) continue;
      const stat = changedStat(parent.stat, { pzxid: zxid });
      changes.update(zxid, parent, { stat, childCount: parent.childCount - count });
    }
  }

  /** Creates an error transaction, the response to an invalid request forwarded by a learner. */
  refuse(request: Request, error: ErrorCode, wallMs: number): EncodedTxn {
    const context = this.contextOf(request, this.options.zxids.next(), wallMs);
    return encodedTxn(this.entryOf(request, context, error));
  }

  private contextOf(request: Request, zxid: number, timeMs: number): WriteContext {
    const { tree, access, enforceQuota, quotaExceeded, sessions } = this.options;
    const { sessionId, identities, owner } = request;
    return {
      tree,
      changes: this.changes,
      access,
      enforceQuota,
      quotaExceeded: quotaExceeded ?? (() => undefined),
      zxid,
      timeMs,
      sessionId,
      identities,
      checkSession: (isEphemeral) =>
        isEphemeral ? sessions.checkGlobal(sessionId, owner) : sessions.check(sessionId, owner),
    };
  }

  private entryOf(request: Request, context: WriteContext, checked: Checked): TxnEntry {
    const body: TxnBody =
      typeof checked === 'number' ? { type: OpCode.error, txn: { err: checked } } : checked;
    const header = {
      clientId: request.sessionId,
      cxid: request.cxid,
      zxid: context.zxid,
      time: context.timeMs,
      type: body.type,
    };
    // As in 3.9, a failed write carries no digest (but a failed multi does).
    if (body.type === OpCode.error || !this.options.tree.hasDigest) return { header, body };
    return { header, body, digest: { version: DIGEST_VERSION, treeDigest: this.changes.digest } };
  }

  private check(op: WriteOp, context: WriteContext, request: Request, nowMs: number): Checked {
    switch (op.type) {
      case OpCode.deleteContainer:
        return checkDeleteContainer(context, op.path);
      case OpCode.setACL:
        return checkSetAcl(context, op.request);
      case OpCode.multi:
        return op.ops === undefined ? ErrorCode.MARSHALLINGERROR : this.checkMulti(op.ops, context);
      case OpCode.reconfig:
        if (!this.options.reconfigEnabled) return ErrorCode.RECONFIGDISABLED;
        return checkReconfig(context, op.request, this.options.ensemble);
      case OpCode.createSession:
        this.options.sessions.track(request.sessionId, op.timeoutMs, nowMs);
        this.options.sessions.setOwner(request.sessionId, request.owner);
        return { type: OpCode.createSession, txn: { timeOut: op.timeoutMs } };
      case OpCode.closeSession:
        return this.closeSession(context, request.owner);
      default:
        return checkNodeWrite(op, context);
    }
  }

  /** A multi is atomic: the first failure rolls back the earlier operations. */
  private checkMulti(requested: readonly MultiOp[], context: WriteContext): Checked {
    const ops = requested.map(writeOfMulti);
    if (!ops.every((op) => op !== undefined)) return ErrorCode.MARSHALLINGERROR;
    const txns: SubTxn[] = [];
    let failed = false;
    this.changes.begin();
    for (const op of ops) {
      const checked = failed ? ErrorCode.RUNTIMEINCONSISTENCY : checkNodeWrite(op, context);
      if (typeof checked !== 'number') {
        txns.push(checked as SubTxn);
        continue;
      }
      if (!failed) this.changes.rollback(context.zxid);
      failed = true;
      txns.push({ type: OpCode.error, txn: { err: checked } });
    }
    this.changes.keep();
    return { type: OpCode.multi, txns };
  }

  /**
   * Unlike 3.9, checks the session's owner. Otherwise a delayed close request from the client's previous
   * server would end a session that is active on another one.
   */
  private closeSession(context: WriteContext, owner: unknown): Checked {
    const { sessions } = this.options;
    if (sessions.check(context.sessionId, owner) === ErrorCode.SESSIONMOVED) return ErrorCode.SESSIONMOVED;
    const paths2Delete = [...this.changes.ephemeralsOf(context.sessionId)];
    this.removeAll(context, paths2Delete);
    sessions.setClosing(context.sessionId);
    this.ending.delete(context.sessionId);
    return { type: OpCode.closeSession, txn: { paths2Delete } };
  }
}

type MultiWrite = Exclude<MultiOp, { type: typeof OpCode.getChildren | typeof OpCode.getData }>;

/**
 * Returns undefined for operations that make the whole multi malformed: reads, null paths and invalid flags.
 */
function writeOfMulti(op: MultiOp): MultiWrite | undefined {
  if (op.request.path === null) return undefined;
  switch (op.type) {
    case OpCode.getChildren:
    case OpCode.getData:
      return undefined;
    case OpCode.delete:
    case OpCode.setData:
    case OpCode.check:
      return op;
    default:
      return createOfMulti(op);
  }
}

/** Checks an operation that a multi may contain. */
function checkNodeWrite(op: MultiWrite, context: WriteContext): Checked {
  switch (op.type) {
    case OpCode.create:
    case OpCode.create2:
    case OpCode.createContainer:
    case OpCode.createTTL:
      return checkCreate(context, op);
    case OpCode.delete:
      return checkDelete(context, op.request);
    case OpCode.setData:
      return checkSetData(context, op.request);
    case OpCode.check:
      return checkVersion(context, op.request);
  }
}

/** Whether a write's body can be parsed, so that the leader can prepare it. */
export function isReadableWrite(request: Request): boolean {
  if (!isWrite(request.type)) return false;
  try {
    readWrite(request);
    return true;
  } catch (error) {
    if (error instanceof MalformedError) return false;
    throw error;
  }
}

/** For each operation of a request or multi, whether it creates an ephemeral node. */
export function ephemeralParts(request: Request): readonly boolean[] {
  if (!isReadableWrite(request)) return [];
  const op = readWrite(request);
  const parts: readonly object[] =
    op.type === OpCode.multi
      ? (op.ops ?? []).map((part) => part.request)
      : 'request' in op
        ? [op.request]
        : [];
  return parts.map(
    (part) => 'flags' in part && typeof part.flags === 'number' && isEphemeralMode(part.flags),
  );
}

function isEphemeralMode(flags: number): boolean {
  return flags === CreateMode.ephemeral || flags === CreateMode.ephemeralSequential;
}

type WriteOp =
  | { type: 1 | 15 | 19; request: CreateRequest }
  | { type: typeof OpCode.createTTL; request: CreateTTLRequest }
  | { type: typeof OpCode.delete; request: DeleteRequest }
  | { type: typeof OpCode.deleteContainer; path: string | null }
  | { type: typeof OpCode.setData; request: SetDataRequest }
  | { type: typeof OpCode.setACL; request: SetACLRequest }
  /** `ops` is undefined if the multi is malformed. As in 3.9, the request still gets a zxid. */
  | { type: typeof OpCode.multi; ops: MultiOp[] | undefined }
  | { type: typeof OpCode.reconfig; request: ReconfigRequest }
  | { type: typeof OpCode.createSession; timeoutMs: number }
  | { type: typeof OpCode.closeSession };

/** Throws MalformedError. */
function readWrite(request: Request): WriteOp {
  const reader = new ByteReader(request.body);
  switch (request.type) {
    case OpCode.create:
    case OpCode.create2:
    case OpCode.createContainer:
      return { type: request.type, request: CreateRequest.read(reader) };
    case OpCode.createTTL:
      return { type: request.type, request: CreateTTLRequest.read(reader) };
    case OpCode.delete:
      return { type: request.type, request: DeleteRequest.read(reader) };
    case OpCode.deleteContainer:
      return { type: request.type, path: ustring.read(reader) };
    case OpCode.setData:
      return { type: request.type, request: SetDataRequest.read(reader) };
    case OpCode.setACL:
      return { type: request.type, request: SetACLRequest.read(reader) };
    case OpCode.multi:
      return { type: request.type, ops: tryReadMulti(reader) };
    case OpCode.reconfig:
      return { type: request.type, request: ReconfigRequest.read(reader) };
    case OpCode.createSession:
      return { type: request.type, timeoutMs: CreateSessionTxn.read(reader).timeOut };
    case OpCode.closeSession:
      return { type: request.type };
    default:
      throw new MalformedError(`operation ${request.type} is not a write`);
  }
}

function tryReadMulti(reader: ByteReader): MultiOp[] | undefined {
  let ops: MultiOp[];
  try {
    ops = readMultiRequest(reader);
  } catch (error) {
    if (error instanceof MalformedError) return undefined;
    throw error;
  }
  // Apache's server fails on a create without an ACL before it takes a zxid, so refuse it as unreadable.
  if (ops.some((op) => op.type !== OpCode.createTTL && 'acl' in op.request && op.request.acl === null)) {
    throw new MalformedError('a create within a multi has no ACL');
  }
  return ops;
}
