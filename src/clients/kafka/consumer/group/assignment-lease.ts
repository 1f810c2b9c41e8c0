/**
 * Tracks until when a member certainly owns its partitions. A coordinator that gets no heartbeats reassigns
 * them and cannot notify the member, which must therefore use its own clock. Times count from when a request
 * was sent, which is before the coordinator received it.
 */
export class AssignmentLease {
  /** The send time of the last heartbeat that succeeded while the group was stable. */
  confirmedMs = Number.NEGATIVE_INFINITY;
  /** When the lease expires, on the monotonic clock. */
  untilMs = Number.NEGATIVE_INFINITY;
  /** Called for every accepted heartbeat, with the heartbeat interval. */
  onHeartbeatAccepted: ((heartbeatMs: number) => void) | undefined;
  private readonly rebalanceTimeoutMs: number;

  /** A rebalance that the member misses completes without it after `rebalanceTimeoutMs`. */
  constructor(rebalanceTimeoutMs: number) {
    this.rebalanceTimeoutMs = rebalanceTimeoutMs;
  }

  confirm(sentMs: number, sessionMs: number, heartbeatMs: number): void {
    this.confirmedMs = Math.max(this.confirmedMs, sentMs);
    this.prolong(sentMs, sessionMs, heartbeatMs);
  }

  /** Extends the session while the group is rebalancing. */
  prolong(sentMs: number, sessionMs: number, heartbeatMs: number): void {
    // A shorter lease would expire between heartbeats.
    const rebalanceMs = Math.max(this.rebalanceTimeoutMs, 2 * heartbeatMs);
    this.untilMs = Math.max(this.untilMs, Math.min(sentMs + sessionMs, this.confirmedMs + rebalanceMs));
    this.onHeartbeatAccepted?.(heartbeatMs);
  }

  end(): void {
    this.untilMs = Number.NEGATIVE_INFINITY;
  }
}
