/** A pure function that can run on another thread. */
export interface ThreadTask<Output> {
  /** The bundle that serves `run` in a worker thread. */
  readonly bundle: string;
  /** Lowers the pool's own limit on its threads. */
  readonly maxThreads?: number | undefined;
  run(input: Uint8Array): Output;
}

/** The threads of one task. They only save time, so the caller must be able to do the work itself. */
export interface ThreadPool<Output> {
  /**
   * Whether to call `run` now. `isBusy` says that the main thread has more of this work than it can do at once.
   * False while threads are starting or have enough jobs, and after one has failed.
   */
  accepts(isBusy: boolean): boolean;
  /**
   * Takes ownership of `input`'s whole `ArrayBuffer`. Jobs finish in any order. Resolves to undefined if the thread
   * failed or the pool was closed.
   */
  run(input: Uint8Array<ArrayBuffer>): Promise<Output | undefined>;
  close(): void;
}

export interface Threads {
  /** Starts no thread. `onFailure` is called at most once, and the pool accepts no jobs afterward. */
  pool<Output>(task: ThreadTask<Output>, onFailure: (error: unknown) => void): ThreadPool<Output>;
}
