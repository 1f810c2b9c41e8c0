import type { SessionEvent, SessionState } from './session.ts';

/** Counts since the client was made. */
export interface ZooKeeperClientMetrics {
  /** Its session has ended, in whichever way. */
  readonly isClosed: boolean;
  readonly isConnected: boolean;
  /** Operations that were asked for; a multi is one. */
  readonly requests: number;
  /** How often a server has accepted the session, and how often the connection to one was lost. */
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
