import { ConcurrencyLimiter } from '../../base/concurrency-limiter.ts';

/**
 * The threads that make the disk calls of one directory. An fsync can take seconds on a healthy disk, so fsyncs leave one thread
 * to the calls that need only the page cache, such as appends. Calls start in the order in which they were made, so work that no
 * client awaits must not queue many fsyncs.
 */
export class DiskThreads extends ConcurrencyLimiter {
  /** An fsync acquires one of these slots before it acquires a thread. */
  private readonly syncs: ConcurrencyLimiter;

  constructor(threads: number) {
    super(threads);
    this.syncs = new ConcurrencyLimiter(Math.max(1, threads - 1));
  }

  /** Like {@link ConcurrencyLimiter.enter}, for an fsync. Release the thread with {@link DiskThreads.leaveSync}. */
  enterSync(begin: () => void): void {
    this.syncs.enter(() => this.enter(begin));
  }

  leaveSync(): void {
    this.leave();
    this.syncs.leave();
  }

  /** Like {@link ConcurrencyLimiter.run}, for an fsync. */
  runSync(sync: () => Promise<void>): Promise<void> {
    return this.syncs.run(() => this.run(sync));
  }
}
