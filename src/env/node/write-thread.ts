import { MAX_TIMER_MS } from '../../base/duration.ts';
import { errorMessage } from '../../base/error-message.ts';
import type { Log } from '../log.ts';
import type { Timer } from '../timers.ts';
import { unfakedTime } from './unfaked-time.ts';
import { WorkerThread } from './worker-thread.ts';

/** The thread starts when this many calls wait for the thread pool. */
const BACKLOG_TO_START = 16;
/** Larger writes stay in the thread pool, which needs no copy of them. */
const MAX_WRITE_BYTES = 16 * 1024;
const MAX_JOB_WRITES = 1024;
const IDLE_CHECK_MS = 30_000;

/** `bytes` are the contents of all writes, in order. */
export interface WriteJob {
  readonly bytes: Uint8Array;
  /** The descriptor, position and length of each write. Objects would take longer to pass between threads. */
  readonly writes: Float64Array;
}

interface Write {
  readonly descriptor: number;
  readonly chunks: readonly Uint8Array[];
  readonly position: number;
  readonly length: number;
  readonly resolve: (written: number) => void;
}

type Worker = WorkerThread<WriteJob, number[]>;

/**
 * Makes the small writes of many files in one directory, many per message to a worker thread. In the thread
 * pool, a directory completes at most one write per thread in each turn of the event loop, so the writes of a
 * busy broker with many partitions would fall ever further behind. A stalled disk blocks only this thread.
 */
export class WriteThread {
  private readonly log: Log | undefined;
  private worker: Worker | undefined;
  private state: 'stopped' | 'starting' | 'idle' | 'busy' | 'failed' = 'stopped';
  private readonly waiting: Write[] = [];
  private wasUsed = false;
  private idleCheck: Timer | undefined;

  constructor(log: Log | undefined) {
    this.log = log;
  }

  /** Whether a write should go here, given the number of calls that wait for the thread pool. */
  accepts(length: number, backlog: number): boolean {
    if (length > MAX_WRITE_BYTES) return false;
    if (this.state === 'stopped' && backlog >= BACKLOG_TO_START) this.start();
    return this.state === 'idle' || this.state === 'busy';
  }

  /** Resolves to the number of bytes written, which is 0 after any failure. */
  write(
    descriptor: number,
    chunks: readonly Uint8Array[],
    position: number,
    length: number,
  ): Promise<number> {
    if (this.state === 'idle') {
      this.state = 'busy';
      unfakedTime.timers.soon(() => void this.sendWaiting());
    }
    this.wasUsed = true;
    return new Promise((resolve) => this.waiting.push({ descriptor, chunks, position, length, resolve }));
  }

  private async sendWaiting(): Promise<void> {
    while (this.waiting.length > 0) {
      const writes = this.waiting.splice(0, MAX_JOB_WRITES);
      const written = await this.run(writes);
      let index = 0;
      for (const { resolve } of writes) resolve(written?.[index++] ?? 0);
    }
    if (this.state === 'busy') this.state = 'idle';
  }

  private async run(writes: readonly Write[]): Promise<number[] | undefined> {
    const bytes = Buffer.allocUnsafeSlow(writes.reduce((sum, { length }) => sum + length, 0));
    const job: WriteJob = { bytes, writes: new Float64Array(3 * writes.length) };
    let at = 0;
    let field = 0;
    for (const { descriptor, position, length, chunks } of writes) {
      job.writes[field++] = descriptor;
      job.writes[field++] = position;
      job.writes[field++] = length;
      for (const chunk of chunks) {
        bytes.set(chunk, at);
        at += chunk.length;
      }
    }
    try {
      // A timeout could not end a write to a stalled disk.
      return await this.worker?.request(job, MAX_TIMER_MS, [bytes.buffer]);
    } catch (error) {
      await this.fail(error);
      return undefined;
    }
  }

  private start(): void {
    this.state = 'starting';
    const started = async (): Promise<void> => {
      this.worker = new WorkerThread('write-worker');
      this.worker.unref();
      await this.worker.ready;
      this.state = 'idle';
      this.idleCheck = unfakedTime.timers.every(IDLE_CHECK_MS, () => this.stopIfIdle(), {
        inBackground: true,
      });
    };
    started().catch((error: unknown) => this.fail(error));
  }

  private stopIfIdle(): void {
    if (!this.wasUsed && this.state === 'idle') void this.stop('stopped');
    this.wasUsed = false;
  }

  private fail(error: unknown): Promise<void> {
    this.log?.warn(
      'The write thread failed. Writes continue in the thread pool, which is slower for many partitions',
      {
        reason: errorMessage(error),
      },
    );
    return this.stop('failed');
  }

  /** Resolves when the thread has ended, and so uses no file descriptor any more. */
  private async stop(state: 'stopped' | 'failed'): Promise<void> {
    const { worker } = this;
    this.state = state;
    this.worker = undefined;
    this.idleCheck?.cancel();
    await worker?.end(new Error('the thread is no longer needed'));
  }
}
