/** Several times the largest append that a journal accepts. */
const BUFFER_BYTES = 2 * 1024 * 1024;

/** Reuses the memory of a journal's writes. Allocating it for each would cause a full garbage collection for every 64 MB. */
export class BufferPool {
  private readonly spare: Buffer[] = [];

  /** Returns at least this many bytes, with any content. */
  take(bytes: number): Buffer {
    if (bytes > BUFFER_BYTES) return Buffer.allocUnsafeSlow(bytes);
    return this.spare.pop() ?? Buffer.allocUnsafeSlow(BUFFER_BYTES);
  }

  giveBack(buffer: Buffer): void {
    if (buffer.length === BUFFER_BYTES) this.spare.push(buffer);
  }
}
