import { ErrorCode } from '../../../wire/zookeeper/errors.ts';
import { OpCode } from '../../../wire/zookeeper/op-codes.ts';
import { CreateSessionTxn } from '../../../wire/zookeeper/txn.ts';
import { ephemeralParts } from '../../pipeline/prepare.ts';
import type { Request } from '../../pipeline/request.ts';
import { SessionExpiry } from '../../session/session-expiry.ts';
import { firstSessionId, SessionTracker } from '../../session/session-tracker.ts';
import type { ServerCore } from '../core/server-core.ts';
import type { ServerMode, ServerRole, SessionOverview } from '../core/server-role.ts';
import { expiryEvent } from './expiry-event.ts';

export interface LocalSessionServerOptions {
  core: ServerCore;
  serverId: number;
  /** Whether a local session is upgraded to a global one when it creates an ephemeral node. */
  isUpgrading: boolean;
  /** The role that handles requests after the local session check. */
  inner: ServerRole;
}

/**
 * Handles local sessions (localSessionsEnabled), which only this server knows. They open and close without a
 * transaction and cannot own ephemeral nodes. Wraps the leader or learner role, which handles global
 * sessions:
 *
 *     new   --connect--> local
 *     local --creates an ephemeral node, upgrading enabled--> global, by a transaction before the request
 *     local --closed, timed out, or the role ends--> gone
 */
export class LocalSessionServer implements ServerRole {
  readonly opensSessionsAlone = true;
  private readonly options: LocalSessionServerOptions;
  private readonly core: ServerCore;
  private readonly inner: ServerRole;
  private readonly local: SessionTracker;
  private readonly expiry: SessionExpiry;

  constructor(options: LocalSessionServerOptions) {
    const { core, serverId } = options;
    this.options = options;
    this.core = core;
    this.inner = options.inner;
    this.local = new SessionTracker({
      tickMs: core.config.tickTimeMs,
      nowMs: core.monotonicMs(),
      firstSessionId: firstSessionId(serverId, core.wallMs()),
    });
    this.expiry = new SessionExpiry({
      clock: core.env.clock,
      timers: core.env.timers,
      tracker: this.local,
      tickMs: core.config.tickTimeMs,
      expired: (sessionIds) => core.turn(() => this.expire(sessionIds)),
    });
  }

  start(): void {
    this.expiry.start();
  }

  stop(): void {
    this.expiry.stop();
  }

  private expire(sessionIds: readonly bigint[]): void {
    for (const sessionId of sessionIds) {
      this.core.stats.staleSessionsExpired++;
      this.core.events.record(expiryEvent(sessionId, this.local.get(sessionId)?.timeoutMs ?? 0, new Set()));
      this.local.remove(sessionId);
      this.core.dropSession(sessionId);
    }
  }

  has(sessionId: bigint): boolean {
    return this.local.get(sessionId) !== undefined;
  }

  get mode(): ServerMode {
    return this.inner.mode;
  }

  get sessions(): SessionOverview {
    return this.inner.sessions;
  }

  get localSessionCount(): number {
    return this.local.size;
  }

  newSession(timeoutMs: number): bigint {
    return this.local.create(timeoutMs, this.core.monotonicMs());
  }

  reattach(sessionId: bigint, timeoutMs: number, respond: (isAlive: boolean | 'unknown') => void): void {
    if (this.has(sessionId)) respond(this.local.touch(sessionId, timeoutMs, this.core.monotonicMs()));
    else this.inner.reattach(sessionId, timeoutMs, respond);
  }

  submit(request: Request, sessionTimeoutMs: number): void {
    const { sessionId, type } = request;
    if (!this.local.touch(sessionId, sessionTimeoutMs, request.receivedMs)) {
      this.inner.submit(request, sessionTimeoutMs);
    } else if (type === OpCode.closeSession) {
      this.local.remove(sessionId);
      this.core.execute(request);
    } else {
      const firstEphemeral = ephemeralParts(request).indexOf(true);
      const isRefused = firstEphemeral >= 0 && !this.options.isUpgrading;
      if (firstEphemeral >= 0 && !isRefused) this.upgrade(request, sessionTimeoutMs);
      if (!isRefused) {
        this.inner.submit(request, sessionTimeoutMs);
        return;
      }
      request.refusal = ErrorCode.EPHEMERALONLOCALSESSION;
      request.refusedPart = firstEphemeral;
      this.core.execute(request);
    }
  }

  private upgrade({ sessionId, identities, receivedMs }: Request, timeOut: number): void {
    this.local.remove(sessionId);
    const createSession: Request = {
      sessionId,
      cxid: 0,
      type: OpCode.createSession,
      body: CreateSessionTxn.encode({ timeOut }),
      client: undefined,
      identities,
      owner: this.core.owner,
      receivedMs,
    };
    this.inner.submit(createSession, timeOut);
  }

  applied(zxid: number): void {
    this.inner.applied(zxid);
  }

  sessionBegan(sessionId: bigint, timeoutMs: number): void {
    this.local.remove(sessionId);
    this.inner.sessionBegan(sessionId, timeoutMs);
  }

  sessionEnded(sessionId: bigint): void {
    this.inner.sessionEnded(sessionId);
  }

  monitorValues(): [name: string, value: string | number][] {
    return this.inner.monitorValues();
  }

  statusLines(): string[] {
    return this.inner.statusLines();
  }
}
