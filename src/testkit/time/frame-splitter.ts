const LENGTH_BYTES = 4;
/** Plain text and TLS start with bytes that would read as a larger length. */
const MAX_FRAME_BYTES = 128 * 1024 * 1024;

/** Forwards a stream in whole frames. Unframed data is forwarded unchanged, for the server to reject. */
export class FrameSplitter {
  private chunks: Buffer[] = [];
  private bytes = 0;
  private neededBytes = LENGTH_BYTES;
  private hasFrames = true;

  get isFramed(): boolean {
    return this.hasFrames;
  }

  /** Calls `see` with each frame, without its length prefix. `see` may modify the frame. */
  push(chunk: Buffer, see: (frame: Buffer) => void): Buffer | undefined {
    if (!this.hasFrames) return chunk;
    this.chunks.push(chunk);
    this.bytes += chunk.length;
    if (this.bytes < this.neededBytes) return undefined;
    const all = this.chunks.length === 1 ? chunk : Buffer.concat(this.chunks);
    let at = 0;
    for (;;) {
      const length = all.length - at < LENGTH_BYTES ? 0 : all.readUInt32BE(at);
      this.hasFrames = length <= MAX_FRAME_BYTES;
      this.neededBytes = LENGTH_BYTES + length;
      if (!this.hasFrames) at = all.length;
      if (all.length - at < this.neededBytes) break;
      see(all.subarray(at + LENGTH_BYTES, at + this.neededBytes));
      at += this.neededBytes;
    }
    this.bytes = all.length - at;
    this.chunks = this.bytes === 0 ? [] : [all.subarray(at)];
    return at === 0 ? undefined : all.subarray(0, at);
  }
}
