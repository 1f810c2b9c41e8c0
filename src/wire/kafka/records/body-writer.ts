import { ByteWriter } from '../../../base/byte-writer.ts';

const PART_BYTES = 1024 * 1024;

/** Collects records in parts: a single buffer would be copied as a whole whenever it grows. */
export class BodyWriter {
  private readonly full: Buffer[] = [];
  private fullBytes = 0;
  private writer: ByteWriter;

  constructor(initialBytes?: number) {
    this.writer = new ByteWriter(initialBytes && Math.min(initialBytes, PART_BYTES));
  }

  get length(): number {
    return this.fullBytes + this.writer.length;
  }

  /** Returns the writer for the next record. */
  next(): ByteWriter {
    const { writer } = this;
    if (writer.length < PART_BYTES) return writer;
    this.fullBytes += writer.length;
    for (const chunk of writer.chunks()) this.full.push(chunk);
    this.writer = new ByteWriter();
    return this.writer;
  }

  parts(): Buffer[] {
    return this.full.concat(this.writer.chunks());
  }

  toBuffer(): Buffer {
    return this.full.length === 0 ? this.writer.toBuffer() : Buffer.concat(this.parts());
  }
}
