import { ErrorCode } from '../../../wire/zookeeper/errors.ts';
import { OpCode } from '../../../wire/zookeeper/op-codes.ts';
import { isWrite, type Request } from '../../pipeline/request.ts';
import { firstSessionId } from '../../session/session-tracker.ts';
import type { ServerCore } from '../core/server-core.ts';
import type { ServerMode, ServerRole, SessionOverview } from '../core/server-role.ts';

/**
 * The role of an ensemble member without a leader (ReadOnlyZooKeeperServer). It serves reads to clients that
 * allow it, from data that may be stale or uncommitted. Sessions opened here are local and end with this
 * mode. Only a quorum knows whether any other session is alive.
 */
export class ReadOnlyServer implements ServerRole, SessionOverview {
  readonly mode: ServerMode = 'read-only';
  readonly sessions: SessionOverview = this;
  readonly opensSessionsAlone = true;
  private readonly core: ServerCore;
  private readonly opened = new Set<bigint>();
  private nextSessionId: bigint;

  constructor(core: ServerCore, serverId: number) {
    this.core = core;
    this.nextSessionId = firstSessionId(serverId, core.wallMs());
  }

  newSession(): bigint {
    while (this.core.sessionTimeouts.has(this.nextSessionId)) this.nextSessionId++;
    this.opened.add(this.nextSessionId);
    return this.nextSessionId++;
  }

  reattach(sessionId: bigint, _timeoutMs: number, respond: (isAlive: boolean | 'unknown') => void): void {
    respond(this.opened.has(sessionId) || 'unknown');
  }

  submit(request: Request): void {
    const { type, sessionId } = request;
    const isOwnClose = type === OpCode.closeSession && this.opened.delete(sessionId);
    if (!isOwnClose && (isWrite(type) || type === OpCode.sync)) request.refusal = ErrorCode.NOTREADONLY;
    this.core.execute(request);
  }

  applied(): void {
    // Nothing is committed without a leader.
  }

  sessionBegan(): void {
    // Global sessions start only through transactions.
  }

  sessionEnded(): void {
    // Global sessions end only through transactions.
  }

  get size(): number {
    return this.core.sessionTimeouts.size;
  }

  expiresAtMs(): undefined {
    return undefined;
  }

  dump(): string[] {
    return [`Global Sessions(${this.size}):`];
  }

  get localSessionCount(): number {
    return this.opened.size;
  }

  monitorValues(): [string, string | number][] {
    return [];
  }

  statusLines(): string[] {
    return [];
  }
}
