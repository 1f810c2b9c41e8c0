/** What the operating system knows of this process and its machine, for those who look after it. */
export interface ProcessFacts {
  usage(): ProcessUsage;
  /** Names and values such as `os.name`. */
  environment(): readonly (readonly [name: string, value: string])[];
  /** For how long the event loop has had nothing to do, in all. */
  idleSeconds?(): number;
  /** What has gone past the page cache, in all; undefined where the system does not count bytes. */
  diskBytes?(): { readonly read: number; readonly written: number } | undefined;
  watchEventLoop?(): EventLoopWatch;
}

export interface EventLoopWatch {
  /** What has been seen since the last call. */
  take(): Promise<EventLoopDelays>;
  stop(): void;
}

/** In seconds. `now` is the wait for the next turn; the others are of how late a timer has been. */
export type EventLoopDelays = Readonly<
  Record<'now' | 'min' | 'max' | 'mean' | 'stddev' | 'p50' | 'p90' | 'p99', number>
>;

export interface ProcessUsage {
  readonly cpuSeconds: number;
  readonly startedAtMs: number;
  readonly residentBytes: number;
  readonly heapUsedBytes: number;
  readonly heapTotalBytes: number;
  /** Absent where the system does not tell. */
  readonly openFiles?: number;
  readonly maxFiles?: number;
}
