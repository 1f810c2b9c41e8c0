import { readInt32 } from './big-endian.ts';
import { type Int64, readBigInt64, readInt64, toInt64 } from './int64.ts';
import { MalformedError } from './malformed-error.ts';

type ViewClass = new (memory: ArrayBufferLike, offset: number, length: number) => Buffer;

/** The class of the buffers that `subarray` returns, if the runtime exposes it. Node does not document that. */
function findViewClass(): ViewClass | undefined {
  const species: ViewClass | undefined = Reflect.get(Buffer, Symbol.species);
  return species !== (Buffer as unknown) && species?.prototype === Buffer.prototype ? species : undefined;
}

const BufferView: ViewClass | undefined = findViewClass();

/**
 * Reads big-endian primitives from a buffer without copying. Every read checks its bounds and throws
 * {@link MalformedError}; lengths are checked before anything is allocated for them.
 */
export class ByteReader {
  readonly buffer: Buffer;
  /** Index of the next byte to read. */
  offset: number;
  /** Index after the last byte that may be read. */
  readonly end: number;
  /** Of `buffer`. Looking them up is half of the time that `subarray` takes. */
  #memory: ArrayBufferLike | undefined;
  #memoryOffset = 0;

  constructor(buffer: Buffer, offset = 0, end: number = buffer.length) {
    this.buffer = buffer;
    this.offset = offset;
    this.end = Math.min(end, buffer.length);
  }

  get remaining(): number {
    return this.end - this.offset;
  }

  private take(length: number): number {
    const at = this.offset;
    if (length < 0 || length > this.end - at) throw this.truncated(length);
    this.offset = at + length;
    return at;
  }

  /** Separate from `take`, which must stay small enough to be inlined. */
  private truncated(length: number): MalformedError {
    return new MalformedError(
      `cannot read ${length} bytes at position ${this.offset}: only ${this.remaining} are left`,
    );
  }

  int8(): number {
    return (this.uint8() << 24) >> 24;
  }

  uint8(): number {
    const { offset } = this;
    if (offset >= this.end) throw this.truncated(1);
    this.offset = offset + 1;
    // The index is in bounds, because `end` never exceeds the buffer. Hot path: record varints are read byte
    // by byte.
    return this.buffer[offset] as number;
  }

  int16(): number {
    return (this.uint16() << 16) >> 16;
  }

  uint16(): number {
    const at = this.take(2);
    return ((this.buffer[at] as number) << 8) | (this.buffer[at + 1] as number);
  }

  int32(): number {
    return readInt32(this.buffer, this.take(4));
  }

  uint32(): number {
    return this.int32() >>> 0;
  }

  /** Reads an int64 that must be a safe integer, such as an offset or zxid. */
  int64(): number {
    const value = this.exactInt64();
    if (typeof value === 'bigint') {
      throw new MalformedError(`int64 ${value} at ${this.offset - 8} is beyond 2^53`);
    }
    return value;
  }

  /** Reads an int64 that is usually, but not always, a safe integer, such as a timestamp. */
  exactInt64(): Int64 {
    return readInt64(this.buffer, this.take(8));
  }

  /** Reads an int64 as a bigint, for session ids and producer ids. */
  bigint64(): bigint {
    return readBigInt64(this.buffer, this.take(8));
  }

  float64(): number {
    return this.buffer.readDoubleBE(this.take(8));
  }

  float32LE(): number {
    return this.buffer.readFloatLE(this.take(4));
  }

  float64LE(): number {
    return this.buffer.readDoubleLE(this.take(8));
  }

  /** Unsigned LEB128 of at most 32 bits. */
  uvarint(): number {
    const first = this.uint8();
    return first < 0x80 ? first : this.restOfUvarint(first & 0x7f);
  }

  private restOfUvarint(first: number): number {
    let value = first;
    for (let shift = 7; shift <= 28; shift += 7) {
      const byte = this.uint8();
      if (shift === 28 && byte > 0x0f) break;
      value |= (byte & 0x7f) << shift;
      if (byte < 0x80) return value >>> 0;
    }
    throw new MalformedError(`varint longer than 32 bits before ${this.offset}`);
  }

  /** Zig-zag varint of at most 32 bits. */
  varint(): number {
    const raw = this.uvarint();
    return (raw >>> 1) ^ -(raw & 1);
  }

  /** Zig-zag varint of at most 64 bits. */
  varlong(): Int64 {
    // Nearly all record deltas fit 28 bits: stay in int32 arithmetic as long as they do.
    let low = 0;
    for (let shift = 0; shift < 28; shift += 7) {
      const byte = this.uint8();
      low |= (byte & 0x7f) << shift;
      if (byte < 0x80) return (low >>> 1) ^ -(low & 1);
    }
    // A double is exact for 49 bits, which timestamps in milliseconds fit.
    let high = 0;
    for (let shift = 0; shift < 21; shift += 7) {
      const byte = this.uint8();
      high |= (byte & 0x7f) << shift;
      if (byte >= 0x80) continue;
      const half = high * 0x800_0000 + (low >>> 1);
      return low & 1 ? -half - 1 : half;
    }
    let raw = BigInt(high * 0x1000_0000 + low);
    for (let shift = 49n; shift <= 63n; shift += 7n) {
      const byte = this.uint8();
      if (shift === 63n && byte > 1) break;
      raw |= BigInt(byte & 0x7f) << shift;
      if (byte < 0x80) return toInt64((raw >> 1n) ^ -(raw & 1n));
    }
    throw new MalformedError(`varint longer than 64 bits before ${this.offset}`);
  }

  /** A view of the next `length` bytes; shares memory with the source. */
  bytes(length: number): Buffer {
    const at = this.take(length);
    if (BufferView === undefined) return this.buffer.subarray(at, at + length);
    if (this.#memory === undefined) {
      this.#memory = this.buffer.buffer;
      this.#memoryOffset = this.buffer.byteOffset;
    }
    return new BufferView(this.#memory, this.#memoryOffset + at, length);
  }

  utf8(length: number): string {
    const at = this.take(length);
    return this.buffer.toString('utf8', at, at + length);
  }

  /** Skips `text` and returns true if it is ASCII and matches the next bytes. */
  skipAscii(text: string): boolean {
    const { buffer, offset } = this;
    if (text.length > this.end - offset) return false;
    for (let at = 0; at < text.length; at++) {
      const unit = text.charCodeAt(at);
      if (unit >= 0x80 || unit !== buffer[offset + at]) return false;
    }
    this.offset = offset + text.length;
    return true;
  }

  skip(length: number): void {
    this.take(length);
  }

  /**
   * Checks an element count against the remaining bytes, so that a malicious count allocates nothing.
   * `minElementBytes` is the smallest encoding of one element, at least 1.
   */
  checkCount(count: number, minElementBytes = 1): number {
    if (count < 0 || count * minElementBytes > this.remaining) {
      throw new MalformedError(
        `invalid element count ${count} at position ${this.offset}: ${this.remaining} bytes are left`,
      );
    }
    return count;
  }
}
