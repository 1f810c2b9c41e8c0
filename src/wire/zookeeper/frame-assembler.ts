import { checkFrameLength } from '../jute/limits.ts';

const LENGTH_BYTES = 4;

/** Returns the length, or throws MalformedError. */
type LengthCheck = (length: number, maxBytes: number) => number;

/** Splits a byte stream into frames, each with an int32 length prefix. */
export class FrameAssembler {
  private readonly maxFrameBytes: number;
  private readonly checkLength: LengthCheck;
  /**
   * Chunks that were received but not yet consumed. There is more than one only while a frame is incomplete.
   */
  private chunks: Buffer[] = [];
  /** Consumed bytes of the first chunk. */
  private offset = 0;
  private size = 0;

  constructor(maxFrameBytes: number, checkLength: LengthCheck = checkFrameLength) {
    this.maxFrameBytes = maxFrameBytes;
    this.checkLength = checkLength;
  }

  get bufferedBytes(): number {
    return this.size;
  }

  push(bytes: Buffer): void {
    this.chunks.push(bytes);
    this.size += bytes.length;
  }

  /** Pushes `bytes` and returns all frames that are now complete. Throws MalformedError. */
  read(bytes: Buffer): Buffer[] {
    this.push(bytes);
    const frames: Buffer[] = [];
    for (let frame = this.next(); frame !== undefined; frame = this.next()) frames.push(frame);
    return frames;
  }

  /** Peeks at the next int32; undefined until it has arrived. */
  peekInt32(): number | undefined {
    if (this.size < LENGTH_BYTES) return undefined;
    return this.front(LENGTH_BYTES).readInt32BE(this.offset);
  }

  /** Peeks at the next `bytes` bytes; undefined until they have arrived. */
  peek(bytes: number): Buffer | undefined {
    return this.size < bytes ? undefined : this.front(bytes).subarray(this.offset, this.offset + bytes);
  }

  /** The next frame, a view of the received bytes; undefined until it is complete. Throws MalformedError. */
  next(): Buffer | undefined {
    if (this.size < LENGTH_BYTES) return undefined;
    const length = this.checkLength(this.front(LENGTH_BYTES).readInt32BE(this.offset), this.maxFrameBytes);
    const end = LENGTH_BYTES + length;
    if (this.size < end) return undefined;
    const front = this.front(end);
    const frame = front.subarray(this.offset + LENGTH_BYTES, this.offset + end);
    this.consume(front, end);
    return frame;
  }

  /**
   * Returns the first chunk, merged to hold at least `bytes` after `offset`, which merging resets. A frame is
   * merged once, when it is complete.
   */
  private front(bytes: number): Buffer {
    const first = this.chunks[0];
    if (first !== undefined) {
      if (first.length - this.offset >= bytes) return first;
      this.chunks[0] = first.subarray(this.offset);
    }
    const joined = Buffer.concat(this.chunks);
    this.chunks = [joined];
    this.offset = 0;
    return joined;
  }

  private consume(front: Buffer, bytes: number): void {
    this.size -= bytes;
    this.offset += bytes;
    if (this.offset < front.length) return;
    this.chunks.shift();
    this.offset = 0;
  }
}
