import type { FileSlice } from '../log/common/file-slices.ts';
import type { ReadRoom } from '../log/common/read-memory-budget.ts';

const KIB = 1024;
/** Pieces that are kept for the next answers: new memory for each has the collector run all the time. */
const MAX_SPARE_CHUNKS = 8;

/** Memory for the answers of all connections that their clients have not taken yet. */
export class ResponseMemoryPool {
  /** What one answer may have in memory as a whole: about what a socket takes at once. */
  readonly responseBytes: number;
  /** What is read of a larger one at a time. */
  readonly chunkBytes: number;
  /**
   * A piece where the budget is used up. It is not counted, nor are answers of that size: whoever reads is served, and
   * clients that stand still keep nobody waiting.
   */
  readonly minChunkBytes: number;
  /** From here on a part of a file is worth a call of its own, by which it goes to the socket without being read. */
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

  take(bytes: number): boolean {
    if (this.takenBytes + bytes > this.limitBytes) return false;
    this.takenBytes += bytes;
    return true;
  }

  release(bytes: number): void {
    this.takenBytes -= bytes;
  }

  /** Memory for a piece, counted until it is released; undefined when there is no room. */
  takePiece(): Buffer | undefined {
    if (!this.take(this.chunkBytes)) return undefined;
    return this.spare.pop() ?? Buffer.allocUnsafeSlow(this.chunkBytes);
  }

  /** Neither a socket nor a read has the piece any more. */
  recycleChunk(chunk: Buffer): void {
    if (this.spare.length < MAX_SPARE_CHUNKS) this.spare.push(chunk);
  }
}

/** What the answer that is under way on one connection holds of the budget, and of the log's files. */
export class ResponseReservation implements ReadRoom {
  private readonly budget: ResponseMemoryPool;
  private heldBytes = 0;
  private slices: FileSlice[] = [];
  private isClosed = false;
  /** Whether the connection takes bytes straight from files: so until it has declined once. */
  sendsFiles: boolean;

  constructor(budget: ResponseMemoryPool, sendsFiles: boolean) {
    this.sendsFiles = sendsFiles;
    this.budget = budget;
  }

  /** Too little to be counted. */
  get isSmall(): boolean {
    return this.heldBytes <= this.budget.minChunkBytes;
  }

  /** Something is left to be read from a file that the log itself has given up. */
  get hasLeftOvers(): boolean {
    return this.slices.some((slice) => slice.isLeftOver);
  }

  take(bytes: number): boolean {
    if (this.isClosed || this.heldBytes + bytes > this.budget.responseBytes) return false;
    if (!this.budget.take(bytes)) return false;
    this.heldBytes += bytes;
    return true;
  }

  /** So much of the answer has left memory; it has some bytes that were never counted. */
  release(bytes: number): void {
    const counted = Math.min(bytes, this.heldBytes);
    this.heldBytes -= counted;
    this.budget.release(counted);
  }

  prefersFile(bytes: number, otherwise: 'read' | 'in memory'): boolean {
    const { directBytes, chunkBytes: pieceBytes } = this.budget;
    return this.sendsFiles && bytes >= (otherwise === 'read' ? directBytes : pieceBytes);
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

  /** The client is gone: nothing is held from now on, whatever is read for it yet. */
  close(): void {
    this.clear();
    this.isClosed = true;
  }
}
