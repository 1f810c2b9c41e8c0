import type { Timer } from '../../../env/timers.ts';
import type { SessionEvent } from './session.ts';
import type { ZooKeeperClient } from './zookeeper-client.ts';

/** Share of the session timeout for which a client without a quorum goes on to count on its session. */
const TRUST_SHARE = 1 / 3;

/**
 * Tells, once, when a session cannot be counted on any more: it has ended, no server with a quorum was found for a
 * third of its timeout, or nothing was answered for all of it. A server that only reads says nothing of the session,
 * which may expire at those that it is cut off from.
 */
export class SessionTrust {
  private readonly client: ZooKeeperClient;
  private readonly onLost: (why: string) => void;
  private readonly stopListening: () => void;
  /** Runs while there is no server with a quorum. */
  private lossTimer: Timer | undefined;
  private isStopped = false;

  constructor(client: ZooKeeperClient, onLost: (why: string) => void) {
    this.client = client;
    this.onLost = onLost;
    this.stopListening = client.addSessionListener((event) => this.sessionChanged(event));
    if (client.state !== 'connected') this.startLossTimer();
  }

  /** For a program that has stood still, whose timers have not had their turn yet. */
  checkClock(): void {
    const overMs = this.client.env.clock.monotonicMs() - this.client.sessionAliveUntilMs;
    if (overMs >= 0) this.lose('nothing was heard of the session for its whole timeout: it may have expired');
  }

  stop(): void {
    this.isStopped = true;
    this.stopListening();
    this.lossTimer?.cancel();
  }

  private sessionChanged(event: SessionEvent): void {
    if (event === 'connected') {
      this.lossTimer?.cancel();
      this.lossTimer = undefined;
    } else if (event === 'disconnected' || event === 'connectedReadOnly') {
      this.startLossTimer();
    } else this.lose(`the session has ended: ${event}`);
  }

  /** From here on it is lost, unless a server with a quorum is found in time. */
  private startLossTimer(): void {
    if (this.lossTimer !== undefined) return;
    const { env, sessionAliveUntilMs, sessionTimeoutMs } = this.client;
    const leftMs = Math.max(0, sessionAliveUntilMs - env.clock.monotonicMs());
    this.lossTimer = env.timers.after(Math.min(leftMs, sessionTimeoutMs * TRUST_SHARE), () => {
      this.lose('no server with a quorum for too long: the session may have expired');
    });
  }

  private lose(why: string): void {
    if (this.isStopped) return;
    this.stop();
    this.onLost(why);
  }
}
