/** The source of time for all core code. */
export interface Clock {
  /** Wall-clock milliseconds since the epoch; may jump. Use it for timestamps that users see. */
  nowMs(): number;
  /** Monotonic milliseconds from an arbitrary origin, with a fraction. For timeouts and durations. */
  monotonicMs(): number;
}
