import type { FieldType } from '../../wire/jute/types.ts';
import type { Id } from '../../wire/zookeeper/data.ts';
import { OpCode } from '../../wire/zookeeper/op-codes.ts';
import type { TxnEntry } from '../../wire/zookeeper/txn-entry.ts';
import type { Watcher } from '../watch/watches.ts';

/** The response to one request: an error code and an optional record. */
export interface Reply {
  error: number;
  record?: { type: FieldType<unknown>; value: unknown };
}

/** The pipeline's view of the connection that a request arrived on. */
export interface RequestClient extends Watcher {
  /** Sends a response. Responses keep the order of the session's requests. */
  respond(request: Request, zxid: number, reply: Reply): void;
  /** The session's creation is committed, so the connect response can be sent. */
  sessionCreated(request: Request): void;
  /** Closes the connection after this turn's responses, because the session is closed. */
  closeAfterReplies(): void;
  /** The session has moved. No further request gets a response, including those already queued. */
  finish(): void;
}

/**
 * A request in the pipeline. `body` is the record after the request header; copy any part that must outlive
 * the request.
 */
export interface Request {
  readonly sessionId: bigint;
  readonly cxid: number;
  /** An operation code; see {@link isClientOperation}. */
  readonly type: number;
  readonly body: Buffer;
  /** Absent for requests of the server itself (expired sessions, empty containers) and of other servers' clients. */
  readonly client: RequestClient | undefined;
  readonly identities: readonly Id[];
  /** The server that the client is connected to. */
  readonly owner: unknown;
  /** Monotonic arrival time in milliseconds. */
  readonly receivedMs: number;
  /** The prepared transaction, which may be an error transaction. */
  entry?: TxnEntry;
  /** Set while the response waits for the ensemble. */
  isPending?: boolean;
  /** Why the request was refused before anything was proposed. */
  refusal?: number;
  /** Index of the multi operation that caused the refusal. Absent if the whole request was refused. */
  refusedPart?: number;
}

const WRITES: ReadonlySet<number> = new Set<number>([
  OpCode.create,
  OpCode.create2,
  OpCode.createContainer,
  OpCode.createTTL,
  OpCode.delete,
  OpCode.deleteContainer,
  OpCode.setData,
  OpCode.setACL,
  OpCode.multi,
  OpCode.reconfig,
  OpCode.createSession,
  OpCode.closeSession,
]);

const READS: ReadonlySet<number> = new Set<number>([
  OpCode.exists,
  OpCode.getData,
  OpCode.getACL,
  OpCode.getChildren,
  OpCode.getChildren2,
  OpCode.getAllChildrenNumber,
  OpCode.getEphemerals,
  OpCode.multiRead,
  OpCode.ping,
  OpCode.sync,
  OpCode.setWatches,
  OpCode.setWatches2,
  OpCode.addWatch,
  OpCode.checkWatches,
  OpCode.removeWatches,
  OpCode.whoAmI,
]);

/** Whether the operation becomes a transaction. */
export function isWrite(type: number): boolean {
  return WRITES.has(type);
}

/**
 * Whether a client may send the operation; `check` exists within a multi only. Departs from Request.isValid of 3.9.5,
 * which accepts the server's internal operations too: deleteContainer checks no ACL.
 */
export function isClientOperation(type: number): boolean {
  if (type === OpCode.deleteContainer || type === OpCode.createSession) return false;
  return WRITES.has(type) || READS.has(type);
}
