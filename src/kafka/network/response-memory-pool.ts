import type { Clock } from '../../env/clock.ts';
import type { FileSlice } from '../log/common/file-slices.ts';
import type { ReadRoom } from '../log/common/read-memory-budget.ts';
import { type SpareBuffers, VerifyAhead } from '../log/segment/verify-ahead.ts';

const KIB = 1024;
/** Chunks kept for reuse. Allocating for each response would keep the garbage collector busy. */
const MAX_SPARE_CHUNKS = 8;
/** The smallest buffer in which records are verified. */
const MIN_LENT_BYTES = 4 * KIB;
/** How much more a follower's response may hold of the logs' tails. It would otherwise read them from their files again. */
const CACHED_FACTOR = 4;

/** Memory for the unsent responses of all connections. */
export class ResponseMemoryPool implements SpareBuffers {
  /** Maximum bytes that one response may hold in memory: about what a socket accepts at once. */
  readonly responseBytes: number;
  /** Size of the chunks in which a larger response is read. */
  readonly chunkBytes: number;
  /**
   * Chunk size when the pool is exhausted. Such chunks, and responses this small, are not counted, so stalled
   * clients cannot block clients that read.
   */
  readonly minChunkBytes: number;
  /** Minimum size of a file slice that is worth sending directly to the socket, without reading it. */
  readonly directBytes: number;
  private readonly limitBytes: number;
  private takenBytes = 0;
  private readonly spare: Buffer[] = [];

  constructor(limitBytes: number) {
    this.limitBytes = limitBytes;
    this.responseBytes = Math.min(1024 * KIB, Math.ceil(limitBytes / 32));
    this.chunkBytes = Math.min(512 * KIB, Math.ceil(limitBytes / 64));
    this.minChunkBytes = Math.min(64 * KIB, Math.ceil(limitBytes / 512));
    this.directBytes = 2 * this.minChunkBytes;
  }

  get usedBytes(): number {
    return this.takenBytes;
  }

  get freeBytes(): number {
    return this.limitBytes - this.takenBytes;
  }

  get hasSpare(): boolean {
    return this.takenBytes < this.limitBytes / 2;
  }

  take(bytes: number): boolean {
    if (this.takenBytes + bytes > this.limitBytes) return false;
    this.takenBytes += bytes;
    return true;
  }

  release(bytes: number): void {
    this.takenBytes -= bytes;
  }

  /** Reserves a chunk until it is released. Returns undefined if the pool is exhausted. */
  takeChunk(): Buffer | undefined {
    if (!this.take(this.chunkBytes)) return undefined;
    return this.spare.pop() ?? Buffer.allocUnsafeSlow(this.chunkBytes);
  }

  /** Recycles a chunk that no socket or read uses any more. */
  recycleChunk(chunk: Buffer): void {
    if (this.spare.length < MAX_SPARE_CHUNKS) this.spare.push(chunk);
  }

  /** Lends a chunk for one read, or an uncounted small one if the pool is exhausted. */
  lend(): Buffer {
    const chunk = this.chunkBytes > MIN_LENT_BYTES ? this.takeChunk() : undefined;
    return chunk ?? Buffer.allocUnsafeSlow(Math.max(this.minChunkBytes, MIN_LENT_BYTES));
  }

  takeBack(buffer: Buffer): void {
    if (buffer.length <= Math.max(this.minChunkBytes, MIN_LENT_BYTES)) return;
    this.release(buffer.length);
    this.recycleChunk(buffer);
  }
}

/** The pool memory and log file slices held by a connection's current response. */
export class ResponseReservation implements ReadRoom {
  private readonly budget: ResponseMemoryPool;
  private heldBytes = 0;
  private slices: FileSlice[] = [];
  private isClosed = false;
  /** Whether the connection can send directly from files. True until it first declines. */
  sendsFiles: boolean;
  readonly ahead: VerifyAhead;

  constructor(budget: ResponseMemoryPool, sendsFiles: boolean, clock: Clock) {
    this.ahead = new VerifyAhead(clock, budget);
    this.sendsFiles = sendsFiles;
    this.budget = budget;
  }

  /** Whether the response is too small to be counted. */
  get isSmall(): boolean {
    return this.heldBytes <= this.budget.minChunkBytes;
  }

  /** Whether the response still reads from a file that the log has deleted. */
  get hasLeftOvers(): boolean {
    return this.slices.some((slice) => slice.isLeftOver);
  }

  take(bytes: number): boolean {
    return this.takeWithin(bytes, this.budget.responseBytes);
  }

  takeCached(bytes: number): boolean {
    return this.takeWithin(bytes, CACHED_FACTOR * this.budget.responseBytes);
  }

  /** Takes at most half of what is free, so that a few stalled clients do not exhaust the pool. */
  takeUpTo(bytes: number): number {
    const share = Math.min(bytes, Math.floor(this.budget.freeBytes / 2));
    this.takeWithin(share, Number.POSITIVE_INFINITY);
    return Math.max(share, Math.min(bytes, this.budget.minChunkBytes));
  }

  lend(): Buffer {
    return this.budget.lend();
  }

  takeBack(buffer: Buffer): void {
    this.budget.takeBack(buffer);
  }

  private takeWithin(bytes: number, limitBytes: number): boolean {
    if (this.isClosed || this.heldBytes + bytes > limitBytes) return false;
    if (!this.budget.take(bytes)) return false;
    this.heldBytes += bytes;
    return true;
  }

  /** Releases sent bytes, some of which may never have been counted. */
  release(bytes: number): void {
    const counted = Math.min(bytes, this.heldBytes);
    this.heldBytes -= counted;
    this.budget.release(counted);
  }

  prefersFile(bytes: number, otherwise: 'read' | 'in memory'): boolean {
    const { directBytes, chunkBytes } = this.budget;
    return this.sendsFiles && bytes >= (otherwise === 'read' ? directBytes : chunkBytes);
  }

  keep(slice: FileSlice): void {
    if (this.isClosed) slice.close();
    else this.slices.push(slice);
  }

  clear(): void {
    this.budget.release(this.heldBytes);
    this.heldBytes = 0;
    for (const slice of this.slices) slice.close();
    this.slices = [];
  }

  /** Called when the client disconnects. Reads that complete later reserve nothing. */
  close(): void {
    this.clear();
    this.ahead.stop();
    this.isClosed = true;
  }
}
