import type { SessionEvent, SessionState } from './session.ts';

/** Counters since the client was created. */
export interface ZooKeeperClientMetrics {
  /** Whether the session has ended, for any reason. */
  readonly isClosed: boolean;
  readonly isConnected: boolean;
  /** Number of operations requested. A multi counts as one. */
  readonly requests: number;
  /** Number of times a server accepted the session, and number of lost connections. */
  readonly connects: number;
  readonly disconnects: number;
}

export class SessionCounts {
  requests = 0;
  private connects = 0;
  private disconnects = 0;
  private hasEnded = false;

  changed(event: SessionEvent): void {
    if (event === 'disconnected') this.disconnects++;
    else if (isConnected(event)) this.connects++;
    else this.hasEnded = true;
  }

  snapshot(state: SessionState): ZooKeeperClientMetrics {
    const { requests, connects, disconnects } = this;
    return { isClosed: this.hasEnded, isConnected: isConnected(state), requests, connects, disconnects };
  }
}

function isConnected(state: SessionState | SessionEvent): boolean {
  return state === 'connected' || state === 'connectedReadOnly';
}
