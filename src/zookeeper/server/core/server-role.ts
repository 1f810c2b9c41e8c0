import type { Request } from '../../pipeline/request.ts';

/** The server mode, as `srvr` reports it. */
export type ServerMode = 'standalone' | 'leader' | 'follower' | 'observer' | 'read-only';

/** The sessions that a server knows, for the four-letter words. */
export interface SessionOverview {
  readonly size: number;
  /**
   * Monotonic expiry time in milliseconds. Undefined for an unknown session, or if another server expires it.
   */
  expiresAtMs(sessionId: bigint): number | undefined;
  /** The session lines of `dump`. `date` formats a monotonic time. */
  dump(date: (monotonicMs: number) => string): string[];
}

/**
 * How a server orders writes and tracks sessions, which differs between standalone servers, leaders,
 * followers and observers. ServerCore does everything else, and calls these methods within its turns.
 */
export interface ServerRole {
  readonly mode: ServerMode;
  readonly sessions: SessionOverview;
  /** Number of local sessions. */
  readonly localSessionCount: number;
  /** Whether new sessions are local, and open without a transaction. */
  readonly opensSessionsAlone: boolean;
  /** Allocates a session id. If the session needs a transaction, a createSession request follows. */
  newSession(timeoutMs: number): bigint;
  /**
   * Checks whether a session with a valid password can continue on this server. Calls back now or in a later
   * turn.
   */
  reattach(sessionId: bigint, timeoutMs: number, respond: (isAlive: boolean | 'unknown') => void): void;
  /** Submits a request from a local client, and touches its session. */
  submit(request: Request, sessionTimeoutMs: number): void;
  /** A transaction has been applied to the tree. */
  applied(zxid: number): void;
  /** A session's close has been applied. */
  sessionEnded(sessionId: bigint): void;
  /** A session has been created, on any server. */
  sessionBegan(sessionId: bigint, timeoutMs: number): void;
  /** Values for the command `mntr`, without the prefix. */
  monitorValues(): [name: string, value: string | number][];
  /** Further lines for `srvr` and `stat`. */
  statusLines(): string[];
}
