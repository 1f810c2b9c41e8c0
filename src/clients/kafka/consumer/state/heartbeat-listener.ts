export interface HeartbeatSilence {
  readonly groupId: string;
  /** Since the last heartbeat that the coordinator has taken. */
  readonly silentMs: number;
}

/** What a listener throws rejects the call that waits for records, or the next one. */
export interface HeartbeatListener {
  /** Default: three times the interval of heartbeats. */
  readonly stalledAfterMs?: number;
  /** No heartbeat has been taken for `stalledAfterMs`. Called once, until they resume. */
  onStalled?(silence: HeartbeatSilence): void | Promise<void>;
  /** The first one after a stall has been taken, or the member has joined anew. */
  onResumed?(silence: HeartbeatSilence): void | Promise<void>;
}
