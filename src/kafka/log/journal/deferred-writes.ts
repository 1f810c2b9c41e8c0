import { CoalescedTask } from '../../../base/coalesced-task.ts';
import type { Env } from '../../../env/env.ts';
import type { Timer } from '../../../env/timers.ts';
import { isDiskError } from '../common/log-error.ts';
import type { BufferPool } from './buffer-pool.ts';

/** A round of writes starts after this pause in the appends, at this age of its first one, or with this many buffers. */
const PAUSE_MS = 10;
const MAX_AGE_MS = 250;
const ROUND_BUFFERS = 2;
/** Bounds the memory while the segments cannot be written. */
const MAX_BUFFERS = 8;
/** Small writes can run on the main thread. */
const SEGMENTS_PER_TURN = 64;

export interface DeferredSegment {
  /** Writes its deferred appends. Afterwards it no longer refers to them, even if it rejects. */
  settled(): Promise<void>;
}

/**
 * Keeps the appends that a log directory's journal covers, and writes them to their segments in rounds, each segment's in one
 * write. It copies them into buffers that it reuses, because keeping the requests' buffers causes full garbage collections.
 */
export class DeferredWrites {
  private readonly env: Pick<Env, 'clock' | 'timers'>;
  private readonly memory: BufferPool;
  private readonly rounds = new CoalescedTask(() => this.writeRound());
  /** The segments and buffers of the next round. */
  private segments = new Set<DeferredSegment>();
  private buffers: Buffer[] = [];
  private usedBytes = 0;
  private runningBuffers = 0;
  private firstMs = 0;
  private lastMs = 0;
  private timer: Timer | undefined;
  private isStopped = false;

  constructor(env: Pick<Env, 'clock' | 'timers'>, memory: BufferPool) {
    this.env = env;
    this.memory = memory;
  }

  get hasRoom(): boolean {
    return this.buffers.length + this.runningBuffers < MAX_BUFFERS;
  }

  /** Resolves when all earlier appends are in the page cache, or their log has failed. */
  settled(): Promise<void> {
    return this.rounds.run();
  }

  /** Returns a copy of the records, for an append to the segment in this turn. */
  add(segment: DeferredSegment, records: Buffer): Buffer {
    this.lastMs = this.env.clock.monotonicMs();
    if (this.segments.size === 0) {
      this.firstMs = this.lastMs;
      this.checkAfter(PAUSE_MS);
    }
    this.segments.add(segment);
    let buffer = this.buffers.at(-1);
    if (buffer === undefined || this.usedBytes + records.length > buffer.length) {
      buffer = this.memory.take(records.length);
      this.usedBytes = 0;
      if (this.buffers.push(buffer) > ROUND_BUFFERS) void this.rounds.run();
    }
    const start = this.usedBytes;
    buffer.set(records, start);
    this.usedBytes += records.length;
    return buffer.subarray(start, this.usedBytes);
  }

  private checkAfter(delayMs: number): void {
    const check = (): void => {
      const dueMs = Math.min(this.lastMs + PAUSE_MS, this.firstMs + MAX_AGE_MS);
      const restMs = Math.floor(dueMs - this.env.clock.monotonicMs());
      if (restMs > 0) this.checkAfter(restMs);
      else void this.rounds.run();
    };
    this.timer = this.env.timers.after(delayMs, check, { inBackground: true });
  }

  private async writeRound(): Promise<void> {
    const { segments, buffers } = this;
    this.timer?.cancel();
    this.segments = new Set();
    this.buffers = [];
    this.runningBuffers = buffers.length;
    const writes: Promise<void>[] = [];
    for (const segment of segments) {
      // The first wait lets the journal's commit start.
      if (writes.length % SEGMENTS_PER_TURN === 0)
        await new Promise<void>((resolve) => this.env.timers.soon(resolve));
      if (this.isStopped) return;
      writes.push(segment.settled().catch(ignoreDiskError));
    }
    await Promise.all(writes);
    this.runningBuffers = 0;
    for (const buffer of buffers) this.memory.giveBack(buffer);
  }

  /** Starts no more writes. A clean stop flushes the logs, and otherwise the journal stays. */
  stop(): void {
    this.isStopped = true;
    this.timer?.cancel();
  }
}

/** The segment's log has taken the directory offline, and logged the cause. */
function ignoreDiskError(error: unknown): void {
  if (!isDiskError(error)) throw error;
}
