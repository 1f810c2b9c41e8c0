import type { FileSink } from '../env/net.ts';
import { AssertionError, assert } from './assert.ts';
import { writeInt16, writeInt32 } from './big-endian.ts';
import { type Int64, writeBigInt64 } from './int64.ts';

/** Slices at least this long are appended by reference instead of being copied. */
const REFERENCE_BYTES = 1024;
/** Up to this length, copying characters directly is faster than calling the UTF-8 encoder. */
const SHORT_TEXT = 64;
/** Up to this length, copying a whole buffer is faster than creating a view of a part. */
const SHORT_COPY_BYTES = 256;

/** Bytes that are not in memory yet and are read when they are sent. */
export interface LateBytes {
  readonly length: number;
  /** Fills `target` with the bytes starting at `from`. Rejects if they are no longer available. */
  readInto(target: Buffer, from: number): Promise<void>;
  /**
   * Sends the bytes starting at `from` directly from their file: see {@link FileSink.sendFile}. Rejects like
   * `readInto`. Returns undefined if the bytes must be read instead.
   */
  sendTo?(connection: FileSink, from: number): Promise<number> | undefined;
}

/**
 * Writes big-endian primitives. Small values are collected in a growing buffer; long byte slices are kept by
 * reference, so that record data passes through unchanged: the caller must not alter them until the chunks
 * have been sent.
 */
export class ByteWriter {
  private readonly done: (Buffer | LateBytes)[] = [];
  private hasLateBytes = false;
  private doneBytes = 0;
  private buffer: Buffer;
  /** Start of the current chunk in `buffer`. */
  private start = 0;
  private offset = 0;

  /** Starts with a new buffer of this size, or with the caller's. */
  constructor(initial: number | Buffer = 256) {
    this.buffer = typeof initial === 'number' ? Buffer.allocUnsafe(initial) : initial;
  }

  /** Bytes written so far. */
  get length(): number {
    return this.doneBytes + this.offset - this.start;
  }

  private reserve(length: number): number {
    if (this.offset + length > this.buffer.length) this.grow(length);
    const from = this.offset;
    this.offset = from + length;
    return from;
  }

  private grow(length: number): void {
    const used = this.offset - this.start;
    const larger = Buffer.allocUnsafe(Math.max(this.buffer.length * 2, used + length));
    this.buffer.copy(larger, 0, this.start, this.offset);
    this.buffer = larger;
    this.start = 0;
    this.offset = used;
  }

  // The frequent integer types call Buffer's slower methods only for invalid values, to throw its errors.

  int8(value: number): void {
    const at = this.reserve(1);
    if ((value << 24) >> 24 === value) this.buffer[at] = value;
    else this.buffer.writeInt8(value, at);
  }

  uint8(value: number): void {
    const at = this.reserve(1);
    if ((value & 0xff) === value) this.buffer[at] = value;
    else this.buffer.writeUInt8(value, at);
  }

  int16(value: number): void {
    const at = this.reserve(2);
    writeInt16(this.buffer, at, value);
  }

  uint16(value: number): void {
    const at = this.reserve(2);
    this.buffer.writeUInt16BE(value, at);
  }

  int32(value: number): void {
    const at = this.reserve(4);
    writeInt32(this.buffer, at, value);
  }

  uint32(value: number): void {
    const at = this.reserve(4);
    this.buffer.writeUInt32BE(value, at);
  }

  int64(value: Int64): void {
    if (typeof value === 'bigint') {
      this.bigint64(value);
      return;
    }
    if (!Number.isSafeInteger(value)) throw new AssertionError(`int64 value ${value} is not a safe integer`);
    const at = this.reserve(8);
    writeInt32(this.buffer, at, Math.floor(value / 0x1_0000_0000));
    writeInt32(this.buffer, at + 4, value | 0);
  }

  bigint64(value: bigint): void {
    const at = this.reserve(8);
    writeBigInt64(this.buffer, at, value);
  }

  float64(value: number): void {
    const at = this.reserve(8);
    this.buffer.writeDoubleBE(value, at);
  }

  float32LE(value: number): void {
    const at = this.reserve(4);
    this.buffer.writeFloatLE(value, at);
  }

  float64LE(value: number): void {
    const at = this.reserve(8);
    this.buffer.writeDoubleLE(value, at);
  }

  /** Like `uint8`, for a value that is known to be in range. */
  private byte(value: number): void {
    if (this.offset >= this.buffer.length) this.grow(1);
    this.buffer[this.offset++] = value;
  }

  uvarint(value: number): void {
    let rest = value >>> 0;
    while (rest >= 0x80) {
      this.byte((rest & 0x7f) | 0x80);
      rest >>>= 7;
    }
    this.byte(rest);
  }

  varint(value: number): void {
    this.uvarint((value << 1) ^ (value >> 31));
  }

  varlong(value: Int64): void {
    if (typeof value === 'number' && value >= -0x4000_0000 && value < 0x4000_0000) {
      this.varint(value);
      return;
    }
    if (typeof value === 'number' && Number.isInteger(value) && Math.abs(value) < 2 ** 52) {
      const zigZag = value < 0 ? -2 * value - 1 : 2 * value;
      for (let shift = 0; shift < 28; shift += 7) this.byte(((zigZag >>> shift) & 0x7f) | 0x80);
      this.uvarint(Math.floor(zigZag / 0x1000_0000));
      return;
    }
    const wide = BigInt(value);
    let rest = BigInt.asUintN(64, (wide << 1n) ^ (wide >> 63n));
    while (rest >= 0x80n) {
      this.uint8(Number(rest & 0x7fn) | 0x80);
      rest >>= 7n;
    }
    this.uint8(Number(rest));
  }

  /** Appends bytes that the caller may alter afterwards. */
  copy(value: Uint8Array): void {
    const at = this.reserve(value.length);
    this.buffer.set(value, at);
  }

  zeros(length: number): void {
    const at = this.reserve(length);
    this.buffer.fill(0, at, at + length);
  }

  /** Appends bytes: copied when short, by reference when long. */
  bytes(value: Uint8Array): void {
    if (value.length < REFERENCE_BYTES) {
      this.copy(value);
      return;
    }
    this.seal();
    this.done.push(
      Buffer.isBuffer(value) ? value : Buffer.from(value.buffer, value.byteOffset, value.byteLength),
    );
    this.doneBytes += value.length;
  }

  /** Appends bytes that are not in memory. The result must then be read with {@link ByteWriter.parts}. */
  lateBytes(value: LateBytes): void {
    this.seal();
    this.done.push(value);
    this.doneBytes += value.length;
    this.hasLateBytes = true;
  }

  /** Appends UTF-8 text without a length prefix. Returns the number of bytes written. */
  utf8(value: string): number {
    if (value.length <= SHORT_TEXT && this.ascii(value)) return value.length;
    // A code unit takes at most three bytes. If that fits, measuring the text first is not needed.
    if (3 * value.length <= this.buffer.length - this.offset) {
      const written = this.buffer.write(value, this.offset);
      this.offset += written;
      return written;
    }
    const length = Buffer.byteLength(value, 'utf8');
    const at = this.reserve(length);
    this.buffer.write(value, at, length, 'utf8');
    return length;
  }

  /** Appends UTF-8 text after its byte length as a zig-zag varint. Returns that length. */
  varintUtf8(value: string): number {
    if (value.length < SHORT_TEXT) {
      this.byte(2 * value.length);
      if (this.ascii(value)) return value.length;
      this.offset--;
    }
    const length = Buffer.byteLength(value);
    this.varint(length);
    const at = this.reserve(length);
    this.buffer.write(value, at, length);
    return length;
  }

  /**
   * @internal Appends Kafka's STRING or COMPACT_STRING without measuring the text first. Returns false and
   * writes nothing unless the text is short and ASCII.
   */
  shortString(value: string, isCompact: boolean): boolean {
    if (typeof value !== 'string' || value.length > SHORT_TEXT) return false;
    if (isCompact) this.byte(value.length + 1);
    else this.int16(value.length);
    if (this.ascii(value)) return true;
    this.offset -= isCompact ? 1 : 2;
    return false;
  }

  /** Returns false and writes nothing if the text is not ASCII. */
  private ascii(value: string): boolean {
    const from = this.reserve(value.length);
    const { buffer } = this;
    for (let at = 0; at < value.length; at++) {
      const unit = value.charCodeAt(at);
      if (unit >= 0x80) {
        this.offset = from;
        return false;
      }
      buffer[from + at] = unit;
    }
    return true;
  }

  /** Ends the current chunk, so that the next bytes start a new one. */
  private seal(): void {
    if (this.offset === this.start) return;
    this.done.push(this.buffer.subarray(this.start, this.offset));
    this.doneBytes += this.offset - this.start;
    this.start = this.offset;
  }

  /** Everything written, as chunks in order, ready for one vectored write. */
  chunks(): Buffer[] {
    assert(!this.hasLateBytes, 'chunks() requires all written bytes to be in memory');
    return this.parts() as Buffer[];
  }

  /** Like {@link ByteWriter.chunks}, but includes the parts that are not in memory yet. */
  parts(): (Buffer | LateBytes)[] {
    this.seal();
    return this.done.slice();
  }

  /** Returns a copy of everything written, and empties the writer for reuse. It must hold no earlier chunks. */
  drain(): Buffer {
    assert(this.done.length === 0, 'drain() requires a single chunk');
    const { buffer, offset } = this;
    const copy = Buffer.allocUnsafe(offset);
    buffer.copy(copy, 0, 0, offset);
    this.offset = 0;
    return copy;
  }

  /** @internal Copies everything written to `target`, and empties this writer for reuse. */
  moveTo(target: ByteWriter): void {
    const { buffer, offset } = this;
    const wholeBytes = Math.min(SHORT_COPY_BYTES, target.buffer.length - target.offset);
    if (this.done.length === 0 && buffer.length <= wholeBytes) {
      // The unused rest of the buffer lands in the target's unused space.
      target.buffer.set(buffer, target.offset);
      target.offset += offset;
    } else {
      for (const chunk of this.chunks()) target.copy(chunk);
      this.done.length = 0;
      this.doneBytes = 0;
      this.start = 0;
    }
    this.offset = 0;
  }

  /** Everything written, as one buffer. */
  toBuffer(): Buffer {
    const chunks = this.chunks();
    const only = chunks[0];
    return chunks.length === 1 && only !== undefined ? only : Buffer.concat(chunks);
  }
}
