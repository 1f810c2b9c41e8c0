import { MalformedError } from '../../base/malformed-error.ts';
import { FrameSplitter } from '../../wire/kafka/frame.ts';

const LENGTH_BYTES = 4;
/** Initial allocation for a frame of which only the length has arrived. */
const FIRST_BYTES = 256;
const NOTHING = Buffer.alloc(0);

/**
 * Reads one frame at a time and leaves the rest unparsed, because different limits apply after
 * authentication.
 */
export class FrameByFrame {
  private readonly maxFrameBytes: number;
  private splitter: FrameSplitter;
  private unread = NOTHING;

  constructor(maxFrameBytes: number) {
    this.maxFrameBytes = maxFrameBytes;
    this.splitter = new FrameSplitter(maxFrameBytes, FIRST_BYTES);
  }

  /** The bytes received after the last returned frame. */
  get rest(): Buffer {
    return this.unread;
  }

  /** Copies the bytes. */
  push(bytes: Buffer): void {
    this.unread = Buffer.concat([this.unread, bytes]);
  }

  /** Undefined until a frame is complete. After `too long` nothing more can be read. */
  next(): Buffer | 'too long' | undefined {
    while (this.unread.length > 0) {
      const { announcedBytes, pendingBytes } = this.splitter;
      const count = (announcedBytes || LENGTH_BYTES) - pendingBytes;
      let frames: Buffer[];
      try {
        frames = this.splitter.push(this.unread.subarray(0, count));
      } catch (error) {
        if (error instanceof MalformedError) return 'too long';
        throw error;
      }
      this.unread = count < this.unread.length ? this.unread.subarray(count) : NOTHING;
      if (frames.length === 0) continue;
      // Use a new splitter: the old one would size its next allocation by this frame.
      this.splitter = new FrameSplitter(this.maxFrameBytes, FIRST_BYTES);
      return frames[0];
    }
    return undefined;
  }
}
