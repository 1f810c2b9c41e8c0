import { resolve, sep } from 'node:path';
import { ConcurrencyLimiter } from '../../base/concurrency-limiter.ts';
import { getOrPut } from '../../base/get-or-put.ts';

/** Of libuv's pool, unless `UV_THREADPOOL_SIZE` says otherwise, as the launchers of the servers have it do. */
const USUAL_THREADS = 4;

/**
 * The threads of one directory. An fsync can take seconds on a healthy disk, so fsyncs leave one thread to the calls that need
 * only the page cache, such as appends.
 */
export class ThreadShare extends ConcurrencyLimiter {
  /** An fsync takes one of these first, and then a thread. */
  readonly syncs: ConcurrencyLimiter;

  constructor(threads: number) {
    super(threads);
    this.syncs = new ConcurrencyLimiter(Math.max(1, threads - 1));
  }
}

/**
 * One pool of threads makes the calls of a process to all disks, and a call to one that has stalled keeps its thread. So each
 * data directory has a share of them: what it asks for beyond that waits here, and not in front of the calls of the others.
 */
export class ThreadShares {
  private readonly share: number;
  private readonly directories = new Map<string, ThreadShare>();
  private readonly elsewhere: ThreadShare;

  constructor(threads = Number(process.env.UV_THREADPOOL_SIZE) || USUAL_THREADS) {
    // One is left for the others, and one for the renewal of the stalled directory's lock, which does not wait in line.
    this.share = Math.max(1, Math.min(USUAL_THREADS, threads - 2));
    this.elsewhere = new ThreadShare(this.share);
  }

  add(directory: string): void {
    getOrPut(this.directories, resolve(directory) + sep, () => new ThreadShare(this.share));
  }

  /** That of the innermost directory that a path is, or lies in. */
  of(path: string): ThreadShare {
    const whole = resolve(path) + sep;
    let innermost = '';
    for (const directory of this.directories.keys())
      if (directory.length > innermost.length && whole.startsWith(directory)) innermost = directory;
    return this.directories.get(innermost) ?? this.elsewhere;
  }
}
