import { MalformedError } from '../../base/malformed-error.ts';
import { FrameSplitter } from '../../wire/kafka/frame.ts';

const LENGTH_BYTES = 4;
/** Taken for a frame of which only the length has come. */
const FIRST_BYTES = 256;
const NOTHING = Buffer.alloc(0);

/** Cuts one frame at a time off a stream and leaves the rest unread: what follows a login has other limits. */
export class FrameByFrame {
  private readonly maxFrameBytes: number;
  private splitter: FrameSplitter;
  private unread = NOTHING;

  constructor(maxFrameBytes: number) {
    this.maxFrameBytes = maxFrameBytes;
    this.splitter = new FrameSplitter(maxFrameBytes, FIRST_BYTES);
  }

  /** What has come behind the last frame that was given. */
  get rest(): Buffer {
    return this.unread;
  }

  /** Copies. */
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
      // A splitter would take as much at once for the next frame as this one had.
      this.splitter = new FrameSplitter(this.maxFrameBytes, FIRST_BYTES);
      return frames[0];
    }
    return undefined;
  }
}
