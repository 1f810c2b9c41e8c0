import { withItem } from '../../../base/collections.ts';
import { unpinned } from '../../../base/own-bytes.ts';
import { batchSizeAt, lastOffsetAt } from '../segment/batch-scan.ts';

/** The buffer of one or more consecutive appends (whole batches) and its position in the log. */
interface HotChunk {
  readonly buffer: Buffer;
  readonly baseOffset: number;
  readonly lastOffset: number;
  readonly segmentBaseOffset: number;
  readonly position: number;
}

export interface HotRead {
  readonly chunks: readonly Buffer[];
  readonly bytes: number;
  /** Last offset of the last batch returned. Undefined if there is none. */
  readonly lastOffset: number | undefined;
  readonly segmentBaseOffset: number;
  readonly position: number;
}

export interface HotReadOptions {
  readonly startOffset: number;
  /** Batches that end at or after this offset are not returned. */
  readonly limitOffset: number;
  readonly maxBytes: number;
  readonly minOneMessage: boolean;
}

/**
 * A log that grows by this much without being read stops keeping a tail. Retained buffers survive minor
 * garbage collections, so dropping them saves a write-only broker most of its full collections.
 */
const UNREAD_LIMIT_BYTES = 8 * 1024 * 1024;
/** The same for a log that has never been read, as on a follower or during a bulk load. */
const NEVER_READ_LIMIT_BYTES = 64 * 1024;
/** Appends up to this size share chunks, because an allocation for each costs more than the rest of the append. */
const SMALL_APPEND_BYTES = 4096;
/** The most appends of one size that a chunk has room for. A read skips batches from the start of a chunk. */
const APPENDS_PER_CHUNK = 16;
/** Fixed cost per chunk, so that very small chunks are accounted for realistically. */
const CHUNK_OVERHEAD_BYTES = 256;

/** Limits the memory of all hot tails on a broker. Evicts the oldest append across all logs first. */
export class HotTailBudget {
  private readonly limitBytes: number;
  private usedBytes = 0;
  private queue: HotTail[] = [];
  private head = 0;

  constructor(limitBytes: number) {
    this.limitBytes = limitBytes;
  }

  get bytes(): number {
    return this.usedBytes;
  }

  /** The queue has a limit too, because the entries of deleted logs stay in it behind an older chunk. */
  private get isWithinLimit(): boolean {
    const queueBytes = (this.queue.length - this.head) * CHUNK_OVERHEAD_BYTES;
    return Math.max(this.usedBytes, queueBytes) <= this.limitBytes;
  }

  /** Called when a tail adds a chunk. The queue has one entry per chunk, in append order. */
  added(tail: HotTail, bytes: number): void {
    this.usedBytes += bytes;
    this.queue.push(tail);
    for (;;) {
      const oldest = this.queue[this.head];
      if (oldest === undefined || (this.isWithinLimit && !oldest.hasForgotten)) break;
      this.head += 1;
      oldest.dropOldest();
    }
    if (this.head > 1024 && this.head * 2 > this.queue.length) {
      this.queue = this.queue.slice(this.head);
      this.head = 0;
    }
  }

  released(bytes: number): void {
    this.usedBytes -= bytes;
  }
}

/**
 * Caches the most recently appended buffers of one log, so that caught-up consumers and followers need no
 * file reads. The chunks are contiguous. A truncation empties the cache, and so does a long period without
 * reads, until the next read.
 */
export class HotTail {
  private readonly budget: HotTailBudget;
  /** Entries before `head` are undefined, so that evicted buffers can be garbage collected. */
  private chunks: (CachedChunk | undefined)[] = [];
  private head = 0;
  /** Chunks that were cleared but still have an entry in the budget's queue. */
  private forgotten = 0;
  /** How much more may be appended without a read. */
  private allowedBytes = NEVER_READ_LIMIT_BYTES;

  constructor(budget: HotTailBudget) {
    this.budget = budget;
  }

  /** The first cached offset. */
  get startOffset(): number | undefined {
    return this.chunks[this.head]?.baseOffset;
  }

  get hasForgotten(): boolean {
    return this.forgotten > 0;
  }

  /** Notes that the log was read, so that later appends are cached again. */
  noteReader(): void {
    this.allowedBytes = UNREAD_LIMIT_BYTES;
  }

  add(
    buffer: Buffer,
    baseOffset: number,
    lastOffset: number,
    segmentBaseOffset: number,
    position: number,
  ): void {
    this.allowedBytes = Math.max(this.allowedBytes - buffer.length, -1);
    if (this.allowedBytes < 0) {
      this.clear();
      return;
    }
    const last = this.chunks[this.chunks.length - 1];
    if (last?.extend(buffer, lastOffset, segmentBaseOffset) === true) return;
    const kept = new CachedChunk({ buffer, baseOffset, lastOffset, segmentBaseOffset, position }, last);
    this.chunks.push(kept);
    this.budget.added(this, kept.cost);
  }

  /** Called by the budget, once for each chunk added. */
  dropOldest(): void {
    if (this.forgotten > 0) {
      this.forgotten -= 1;
      return;
    }
    const chunk = this.chunks[this.head];
    if (chunk === undefined) return;
    this.chunks[this.head] = undefined;
    this.head += 1;
    this.budget.released(chunk.cost);
    if (this.head > 64 && this.head * 2 > this.chunks.length) {
      this.chunks = this.chunks.slice(this.head);
      this.head = 0;
    }
  }

  clear(): void {
    if (this.chunks.length === 0) return;
    for (const chunk of this.chunks) {
      if (chunk === undefined) continue;
      this.forgotten += 1;
      this.budget.released(chunk.cost);
    }
    this.chunks = [];
    this.head = 0;
  }

  /** Undefined when the tail does not reach back to the start offset. */
  read(options: HotReadOptions): HotRead | undefined {
    const start = this.startOffset;
    if (start === undefined || options.startOffset < start) return undefined;
    const first = this.find(options.startOffset);
    const chunk = this.chunks[first];
    if (chunk === undefined) return undefined;
    return new HotReader(chunk, options).readFrom(this.chunks, first);
  }

  /** Index of the first chunk that ends at or after an offset. */
  private find(offset: number): number {
    let low = this.head;
    let high = this.chunks.length;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if ((this.chunks[middle]?.lastOffset ?? 0) < offset) low = middle + 1;
      else high = middle;
    }
    return low;
  }
}

/** A chunk in the cache. Small appends are copied into the unused part of its memory. */
class CachedChunk implements HotChunk {
  readonly baseOffset: number;
  lastOffset: number;
  readonly segmentBaseOffset: number;
  readonly position: number;
  /** Counts all the memory that the chunk keeps alive. */
  readonly cost: number;
  private readonly memory: Buffer;
  private usedBytes: number;
  private view: Buffer;

  /** For a small append it has twice the room of the previous chunk, so that a log with few appends reserves little. */
  constructor(append: HotChunk, previous: CachedChunk | undefined) {
    const { buffer } = append;
    const room = Math.min(2 * (previous?.usedBytes ?? 0), APPENDS_PER_CHUNK * buffer.length);
    const hasRoom = buffer.length <= SMALL_APPEND_BYTES && room > buffer.length;
    this.memory = hasRoom ? Buffer.allocUnsafeSlow(room) : unpinned(buffer);
    if (hasRoom) this.memory.set(buffer);
    this.view = this.memory;
    this.usedBytes = buffer.length;
    this.cost = this.memory.buffer.byteLength + CHUNK_OVERHEAD_BYTES;
    this.baseOffset = append.baseOffset;
    this.lastOffset = append.lastOffset;
    this.segmentBaseOffset = append.segmentBaseOffset;
    this.position = append.position;
  }

  get buffer(): Buffer {
    if (this.view.length !== this.usedBytes) this.view = this.memory.subarray(0, this.usedBytes);
    return this.view;
  }

  /** Adds an append if it fits. The bytes that earlier reads returned do not change. */
  extend(buffer: Buffer, lastOffset: number, segmentBaseOffset: number): boolean {
    if (this.usedBytes + buffer.length > this.memory.length || segmentBaseOffset !== this.segmentBaseOffset)
      return false;
    this.memory.set(buffer, this.usedBytes);
    this.usedBytes += buffer.length;
    this.lastOffset = lastOffset;
    return true;
  }
}

/** Collects whole batches for one read, until a limit is reached. */
class HotReader implements HotRead {
  private readonly options: HotReadOptions;
  private taken: Buffer[] | undefined;
  bytes = 0;
  lastOffset: number | undefined;
  readonly segmentBaseOffset: number;
  position: number;

  constructor(first: HotChunk, options: HotReadOptions) {
    this.options = options;
    this.segmentBaseOffset = first.segmentBaseOffset;
    this.position = first.position;
  }

  readFrom(chunks: readonly (HotChunk | undefined)[], first: number): HotRead {
    for (let index = first; index < chunks.length; index++) {
      const chunk = chunks[index];
      // Stop at a segment boundary, like file reads, so that a follower's segments line up with the leader's.
      if (chunk === undefined || chunk.segmentBaseOffset !== this.segmentBaseOffset) break;
      if (!this.take(chunk, index === first)) break;
    }
    return this;
  }

  get chunks(): readonly Buffer[] {
    return this.taken ?? [];
  }

  /** Returns false when the read is complete. */
  private take(chunk: HotChunk, isFirst: boolean): boolean {
    const { limitOffset, maxBytes } = this.options;
    const whole = chunk.lastOffset < limitOffset && this.bytes + chunk.buffer.length <= maxBytes;
    if (whole && (!isFirst || this.options.startOffset <= chunk.baseOffset)) {
      this.push(chunk.buffer, chunk.lastOffset);
      return true;
    }
    return this.takeBatches(chunk, isFirst);
  }

  private takeBatches(chunk: HotChunk, isFirst: boolean): boolean {
    const { startOffset, limitOffset, maxBytes, minOneMessage } = this.options;
    let from = -1;
    let to = 0;
    let last: number | undefined;
    let ended = false;
    const { buffer } = chunk;
    for (let start = 0, end = 0; start < buffer.length; start = end) {
      end = start + batchSizeAt(buffer, start);
      const lastOffset = lastOffsetAt(buffer, start, end - start);
      if (lastOffset < startOffset) continue;
      if (from < 0) {
        from = start;
        to = from;
        if (isFirst) this.position = chunk.position + from;
      }
      const isFirstBatch = this.bytes === 0 && to === from;
      const tooLarge = this.bytes + end - from > maxBytes && !(isFirstBatch && minOneMessage);
      if (lastOffset >= limitOffset || tooLarge) {
        ended = true;
        break;
      }
      to = end;
      last = lastOffset;
    }
    if (to > from && from >= 0) this.push(buffer.subarray(from, to), last);
    return !ended;
  }

  private push(buffer: Buffer, lastOffset: number | undefined): void {
    this.taken = withItem(this.taken, buffer);
    this.bytes += buffer.length;
    this.lastOffset = lastOffset ?? this.lastOffset;
  }
}
