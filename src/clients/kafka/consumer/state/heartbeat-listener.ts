export interface HeartbeatSilence {
  readonly groupId: string;
  /** Time since the coordinator last accepted a heartbeat. */
  readonly silentMs: number;
}

/** If a callback throws, the pending read (or the next one) rejects with that error. */
export interface HeartbeatListener {
  /** Default: three heartbeat intervals. */
  readonly stalledAfterMs?: number;
  /** Called once when no heartbeat has been accepted for `stalledAfterMs`. */
  onStalled?(silence: HeartbeatSilence): void | Promise<void>;
  /** Called after a stall, when a heartbeat is accepted or the member has rejoined. */
  onResumed?(silence: HeartbeatSilence): void | Promise<void>;
}
