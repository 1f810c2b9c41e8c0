/** Information from the operating system about this process and its machine, for monitoring. */
export interface ProcessFacts {
  usage(): ProcessUsage;
  /** Names and values such as `os.name`. */
  environment(): readonly (readonly [name: string, value: string])[];
  /** Total idle time of the event loop. */
  idleSeconds?(): number;
  /**
   * Total bytes read from and written to devices, excluding page cache hits. Undefined if the OS does not
   * count bytes.
   */
  diskBytes?(): { readonly read: number; readonly written: number } | undefined;
  watchEventLoop?(): EventLoopWatch;
}

export interface EventLoopWatch {
  /** Returns the delays measured since the last call. */
  take(): Promise<EventLoopDelays>;
  stop(): void;
}

/**
 * In seconds. `now` is the current wait for the next turn; the other values describe how late timers fired.
 */
export type EventLoopDelays = Readonly<
  Record<'now' | 'min' | 'max' | 'mean' | 'stddev' | 'p50' | 'p90' | 'p99', number>
>;

export interface ProcessUsage {
  readonly cpuSeconds: number;
  readonly startedAtMs: number;
  readonly residentBytes: number;
  readonly heapUsedBytes: number;
  readonly heapTotalBytes: number;
  /** Absent if the OS does not report it. */
  readonly openFiles?: number;
  readonly maxFiles?: number;
}
