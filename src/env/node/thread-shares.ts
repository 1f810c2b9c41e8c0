import { resolve, sep } from 'node:path';
import { getOrPut } from '../../base/collections.ts';
import { ConcurrencyLimiter } from '../../base/concurrency-limiter.ts';
import type { Log } from '../log.ts';
import { DiskThreads } from '../queue/disk-threads.ts';
import { WriteThread } from './write-thread.ts';

/** Default size of libuv's thread pool. The server launchers override it with `UV_THREADPOOL_SIZE`. */
const USUAL_THREADS = 4;
/** Enough for the concurrent flushes of a log directory, and for its writes and reads meanwhile. */
const MAX_SHARE = 12;
/** One for each commit that a journal has in flight. */
const MAX_DURABLE_WRITES = 4;

/** The threads of one directory: its part of the thread pool, and its write thread. */
export class ThreadShare extends DiskThreads {
  readonly smallWrites: WriteThread;
  private readonly durableWrites: ConcurrencyLimiter;

  constructor(poolThreads: number, log: Log | undefined) {
    const quarter = Math.max(USUAL_THREADS, Math.floor(poolThreads / 4));
    // Reserve one thread for other directories, and one for the stalled directory's lock renewal, which
    // bypasses the share.
    const share = Math.max(1, Math.min(MAX_SHARE, quarter, poolThreads - 2));
    super(share);
    this.smallWrites = new WriteThread(log);
    this.durableWrites = new ConcurrencyLimiter(
      Math.max(1, Math.min(MAX_DURABLE_WRITES, poolThreads - share - 1)),
    );
  }

  /** Durable writes have further threads, so that they wait for no other call. In a small pool, they also take idle ones. */
  runDurableWrite(write: () => Promise<void>): Promise<void> {
    return (this.durableWrites.isFull && !this.isFull ? this : this.durableWrites).run(write);
  }
}

/**
 * All disks share one thread pool, and a call to a stalled disk blocks its thread. Each data directory
 * therefore gets a limited share. Its excess calls wait here, where they do not delay other directories.
 */
export class ThreadShares {
  private readonly log: Log | undefined;
  private readonly poolThreads = Number(process.env.UV_THREADPOOL_SIZE) || USUAL_THREADS;
  private readonly directories = new Map<string, ThreadShare>();
  private readonly elsewhere: ThreadShare;

  constructor(log: Log | undefined) {
    this.log = log;
    this.elsewhere = new ThreadShare(this.poolThreads, log);
  }

  add(directory: string): void {
    getOrPut(this.directories, resolve(directory) + sep, () => new ThreadShare(this.poolThreads, this.log));
  }

  /** Returns the share of the innermost registered directory that contains `path`. */
  of(path: string): ThreadShare {
    const whole = resolve(path) + sep;
    let innermost = '';
    for (const directory of this.directories.keys())
      if (directory.length > innermost.length && whole.startsWith(directory)) innermost = directory;
    return this.directories.get(innermost) ?? this.elsewhere;
  }
}
