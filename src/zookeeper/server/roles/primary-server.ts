import { ErrorCode } from '../../../wire/zookeeper/errors.ts';
import { OpCode } from '../../../wire/zookeeper/op-codes.ts';
import type { EncodedTxn } from '../../../wire/zookeeper/txn-entry.ts';
import type { EnsembleView } from '../../pipeline/check-reconfig.ts';
import { isWrite, type Request } from '../../pipeline/request.ts';
import type { ZxidSource } from '../../pipeline/zxid.ts';
import type { ServerCore } from '../core/server-core.ts';
import type { ServerMode, ServerRole } from '../core/server-role.ts';
import { WriteOrderer } from './write-orderer.ts';

export interface PrimaryServerOptions {
  core: ServerCore;
  mode: ServerMode;
  zxids: ZxidSource;
  /** The top byte of session ids. */
  sessionServerId: number;
  /** Undefined on a standalone server. */
  ensemble?: EnsembleView;
  /** The result for requests from sessions that are not global. By default they are rejected. */
  unknownSession?: (sessionId: bigint) => ErrorCode;
  /** Proposes a transaction. Once committed, the transaction is passed to `core.commit`. */
  propose(txn: EncodedTxn): void;
  /** Calls `done` when everything proposed so far is applied. */
  sync(done: () => void): void;
  monitorValues(): [name: string, value: string | number][];
  statusLines(): string[];
}

/** The role that orders all writes: a standalone server or an ensemble's leader. */
export class PrimaryServer implements ServerRole {
  readonly mode: ServerMode;
  readonly opensSessionsAlone = false;
  readonly localSessionCount = 0;
  readonly sessions: WriteOrderer;
  private readonly core: ServerCore;
  private readonly options: PrimaryServerOptions;
  private isStopped = false;

  constructor(options: PrimaryServerOptions) {
    const { core, zxids, sessionServerId, ensemble, unknownSession } = options;
    this.options = options;
    this.core = core;
    this.mode = options.mode;
    this.sessions = new WriteOrderer({
      host: core,
      zxids,
      sessionServerId,
      ensemble,
      unknownSession,
      submitOwn: (request) => this.submit(request),
    });
  }

  /** Starts serving as `role`, which may be a wrapper around this one. */
  start(takesClients = true, role: ServerRole = this): void {
    this.core.serve(role, takesClients);
    this.sessions.start();
  }

  stop(): void {
    this.isStopped = true;
    this.sessions.stop();
  }

  newSession(timeoutMs: number): bigint {
    return this.sessions.tracker.create(timeoutMs, this.core.monotonicMs());
  }

  reattach(sessionId: bigint, timeoutMs: number, respond: (isAlive: boolean) => void): void {
    respond(this.revalidate(this.core.owner, sessionId, timeoutMs));
  }

  /** Returns whether the session is alive, and assigns it to `owner`. */
  revalidate(owner: unknown, sessionId: bigint, timeoutMs: number): boolean {
    const { tracker } = this.sessions;
    if (!tracker.touch(sessionId, timeoutMs, this.core.monotonicMs())) return false;
    tracker.setOwner(sessionId, owner);
    return true;
  }

  touch(sessionId: bigint, timeoutMs: number): void {
    this.sessions.tracker.touch(sessionId, timeoutMs, this.core.monotonicMs());
  }

  submit(request: Request, sessionTimeoutMs = 0): void {
    const { tracker } = this.sessions;
    const { sessionId, receivedMs } = request;
    if (request.client !== undefined) tracker.touch(sessionId, sessionTimeoutMs, receivedMs);
    if (!isWrite(request.type)) {
      this.read(request);
      return;
    }
    this.order(request, (txn) => {
      if (txn === undefined) {
        this.core.execute(request);
      } else {
        this.core.awaitCommit(request);
        this.options.propose(txn);
      }
    });
  }

  private read(request: Request): void {
    const error = this.sessions.tracker.check(request.sessionId, request.owner);
    if (error !== ErrorCode.OK) request.refusal = error;
    if (request.type !== OpCode.sync || error !== ErrorCode.OK) {
      this.core.execute(request);
      return;
    }
    this.core.awaitCommit(request);
    this.options.sync(() => this.core.synced(request));
  }

  /**
   * Handles a write forwarded by a learner. The commit serves as its response, so even a malformed request
   * gets one.
   */
  submitForwarded(request: Request): void {
    // Apache's followers forward internal operations from any client. A learner itself only creates sessions
    // that do not exist yet.
    const isInternal =
      request.type === OpCode.deleteContainer ||
      (request.type === OpCode.createSession && this.sessions.tracker.get(request.sessionId) !== undefined);
    if (isInternal) {
      this.options.propose(this.sessions.refuse(request, ErrorCode.UNIMPLEMENTED));
      return;
    }
    this.order(request, (txn) => {
      this.options.propose(txn ?? this.sessions.refuse(request, ErrorCode.MARSHALLINGERROR));
    });
  }

  /**
   * Prepares a request. If a closing session has many ephemerals, they are deleted first over several turns,
   * because hundreds of thousands at once would make followers time out.
   */
  private order(request: Request, then: (txn: EncodedTxn | undefined) => void): void {
    const removal = request.type === OpCode.closeSession ? this.sessions.prepareRemoval(request) : undefined;
    if (removal === undefined) {
      then(this.sessions.prepare(request));
      return;
    }
    this.options.propose(removal);
    this.core.env.timers.soon(() => {
      if (!this.isStopped) this.core.turn(() => this.order(request, then));
    });
  }

  applied(zxid: number): void {
    this.sessions.applied(zxid);
  }

  sessionBegan(): void {
    // The session has been tracked since its creation was prepared.
  }

  sessionEnded(sessionId: bigint): void {
    this.sessions.sessionEnded(sessionId);
  }

  monitorValues(): [name: string, value: string | number][] {
    return this.options.monitorValues();
  }

  statusLines(): string[] {
    return this.options.statusLines();
  }
}
