import { availableParallelism, totalmem } from 'node:os';
import type { ThreadPool, Threads } from '../threads.ts';
import type { Timer } from '../timers.ts';
import { unfakedTime } from './unfaked-time.ts';
import { WorkerThread } from './worker-thread.ts';

/** Cores that are left to the main thread, and to the kernel's network and disk work. */
const RESERVED_CORES = 2;
/** One main thread cannot supply more threads with work. */
const MAX_THREADS = 4;
/** Memory that is left to the main thread. */
const RESERVED_BYTES = 256 * 1024 * 1024;
/** A busy thread takes about a quarter of this. */
const BYTES_PER_THREAD = 128 * 1024 * 1024;
/** Jobs wait in the thread, so that it does not depend on the main thread for the next one. */
const MAX_JOBS_PER_THREAD = 4;
const JOB_TIMEOUT_MS = 10_000;
const IDLE_CHECK_MS = 30_000;

interface PooledThread<Output> {
  readonly worker: WorkerThread<Uint8Array, Output>;
  isReady: boolean;
  jobs: number;
  /** Whether it has been needed since the last idle check. */
  wasUsed: boolean;
}

function defaultMaxThreads(): number {
  // Without a container limit, this is 0, undefined or about 2^64, depending on the runtime.
  const memoryBytes = Math.min(process.constrainedMemory?.() || Number.POSITIVE_INFINITY, totalmem());
  const byMemory = Math.floor((memoryBytes - RESERVED_BYTES) / BYTES_PER_THREAD);
  return Math.min(MAX_THREADS, availableParallelism() - RESERVED_CORES, byMemory);
}

/** `maxThreads` applies to each pool. By default it depends on the cores and memory that the process may use. */
export function nodeThreads(maxThreads?: number, timers = unfakedTime.timers): Threads {
  return {
    pool: ({ bundle, maxThreads: taskLimit = Number.POSITIVE_INFINITY }, onFailure) => {
      const limit = Math.min(taskLimit, maxThreads ?? defaultMaxThreads());
      return new NodeThreadPool({ bundle, limit, timers, onFailure });
    },
  };
}

interface PoolOptions {
  readonly bundle: string;
  readonly limit: number;
  readonly timers: typeof unfakedTime.timers;
  readonly onFailure: (error: unknown) => void;
}

/** Starts one thread at a time while all others have jobs, and ends those that are idle. */
class NodeThreadPool<Output> implements ThreadPool<Output> {
  private readonly options: PoolOptions;
  private readonly threads = new Set<PooledThread<Output>>();
  private idleCheck: Timer | undefined;
  private isClosed = false;

  constructor(options: PoolOptions) {
    this.options = options;
  }

  accepts(isBusy: boolean): boolean {
    if (!isBusy || this.isClosed || this.options.limit <= 0) return false;
    if (this.threads.size < this.options.limit && [...this.threads].every(({ jobs }) => jobs > 0))
      this.start();
    return this.leastBusy() !== undefined;
  }

  async run(input: Uint8Array<ArrayBuffer>): Promise<Output | undefined> {
    const thread = this.leastBusy();
    if (thread === undefined) return undefined;
    thread.jobs++;
    thread.wasUsed = true;
    try {
      return await thread.worker.request(input, JOB_TIMEOUT_MS, [input.buffer]);
    } catch (error) {
      this.fail(thread, error);
      return undefined;
    } finally {
      thread.jobs--;
    }
  }

  close(): void {
    this.isClosed = true;
    for (const thread of this.threads) this.end(thread);
  }

  private leastBusy(): PooledThread<Output> | undefined {
    let least: PooledThread<Output> | undefined;
    for (const thread of this.threads)
      if (thread.isReady && thread.jobs < (least?.jobs ?? MAX_JOBS_PER_THREAD)) least = thread;
    return least;
  }

  private start(): void {
    try {
      const worker = new WorkerThread<Uint8Array, Output>(this.options.bundle);
      const thread = { worker, isReady: false, jobs: 0, wasUsed: true };
      this.threads.add(thread);
      this.idleCheck ??= this.options.timers.every(IDLE_CHECK_MS, () => this.endIdle(), {
        inBackground: true,
      });
      worker.ready.then(
        () => {
          thread.isReady = true;
        },
        (error: unknown) => this.fail(thread, error),
      );
      worker.unref();
    } catch (error) {
      this.close();
      this.options.onFailure(error);
    }
  }

  private endIdle(): void {
    for (const thread of this.threads) {
      if (!thread.wasUsed && thread.jobs === 0) this.end(thread);
      thread.wasUsed = false;
    }
  }

  private end(thread: PooledThread<Output>): void {
    this.threads.delete(thread);
    void thread.worker.end(new Error('the thread is no longer needed'));
    if (this.threads.size > 0) return;
    this.idleCheck?.cancel();
    this.idleCheck = undefined;
  }

  private fail(thread: PooledThread<Output>, error: unknown): void {
    // The pool ended this thread itself.
    if (!this.threads.has(thread)) return;
    this.close();
    this.options.onFailure(error);
  }
}
