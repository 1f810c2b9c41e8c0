import type { FileSlice } from '../../../src/kafka/log/common/file-slices.ts';
import type { ReadRoom } from '../../../src/kafka/log/common/read-memory-budget.ts';

/** A read budget without memory, so that all records stay in their files. */
export class NoRoom implements ReadRoom {
  readonly slices: FileSlice[] = [];
  private readonly lentBytes: number;

  /** By default, batches and headers cross the ends of the lent buffers. */
  constructor(lentBytes = 100) {
    this.lentBytes = lentBytes;
  }

  take(): boolean {
    return false;
  }

  takeUpTo(): number {
    return 0;
  }

  lend(): Buffer {
    return Buffer.alloc(this.lentBytes);
  }

  /** Bytes that are used after their buffer was returned are wrong. */
  takeBack(buffer: Buffer): void {
    buffer.fill(0xff);
  }

  keep(slice: FileSlice): void {
    this.slices.push(slice);
  }

  clear(): void {
    for (const slice of this.slices.splice(0)) slice.close();
  }
}
