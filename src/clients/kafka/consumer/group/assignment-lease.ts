/**
 * How long a member can be sure of its partitions. A coordinator that hears nothing gives them to others and cannot say
 * so: the member has to tell by its own clock. Times are those at which it asked, which is before it was heard.
 */
export class AssignmentLease {
  /** Of the last heartbeat that found the member in its place and the group at rest. */
  confirmedMs = Number.NEGATIVE_INFINITY;
  /** On the monotonic clock. */
  untilMs = Number.NEGATIVE_INFINITY;
  /** Hears of every heartbeat that the coordinator has taken, with the time between two. */
  onHeartbeatAccepted: ((heartbeatMs: number) => void) | undefined;
  private readonly rebalanceTimeoutMs: number;

  /** A rebalance that the member does not hear of goes on without it after `rebalanceTimeoutMs`. */
  constructor(rebalanceTimeoutMs: number) {
    this.rebalanceTimeoutMs = rebalanceTimeoutMs;
  }

  confirm(sentMs: number, sessionMs: number, heartbeatMs: number): void {
    this.confirmedMs = Math.max(this.confirmedMs, sentMs);
    this.prolong(sentMs, sessionMs, heartbeatMs);
  }

  /** The session goes on, but the group is rebalancing. */
  prolong(sentMs: number, sessionMs: number, heartbeatMs: number): void {
    // A shorter time would be over before each heartbeat.
    const rebalanceMs = Math.max(this.rebalanceTimeoutMs, 2 * heartbeatMs);
    this.untilMs = Math.max(this.untilMs, Math.min(sentMs + sessionMs, this.confirmedMs + rebalanceMs));
    this.onHeartbeatAccepted?.(heartbeatMs);
  }

  end(): void {
    this.untilMs = Number.NEGATIVE_INFINITY;
  }
}
