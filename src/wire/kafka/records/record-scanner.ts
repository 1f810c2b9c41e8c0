import { type Int64, toInt64 } from '../../../base/int64.ts';
import { InvalidRecordError } from './errors.ts';

/** The fields of a scanned record. */
export interface ScannedRecord {
  readonly timestampDelta: Int64;
  readonly offsetDelta: number;
  readonly hasKey: boolean;
}

/**
 * Scans the magic 2 records of an uncompressed batch body without allocating, to validate a batch before it
 * is appended. After each {@link RecordScanner.next}, the fields describe the record just scanned, whose
 * lengths and counts have been checked.
 */
export class RecordScanner implements ScannedRecord {
  timestampDelta: Int64 = 0;
  offsetDelta = 0;
  hasKey = false;
  hasValue = false;
  private keyStart = 0;
  private keyEnd = 0;
  private contentStart = 0;
  private readonly body: Buffer;
  private readonly count: number;
  private at: number;
  private index = 0;

  /** `count` is the batch header's; a negative one throws {@link InvalidRecordError}. Records begin at `start`. */
  constructor(body: Buffer, count: number, start = 0) {
    if (count < 0) throw new InvalidRecordError(`a batch declares ${count} records`);
    this.body = body;
    this.count = count;
    this.at = start;
  }

  /** The key's range in the body, if there is a key. */
  get key(): { start: number; end: number } {
    return { start: this.keyStart, end: this.keyEnd };
  }

  /** The range of the encoded key, value and headers, which do not depend on the record's position. */
  get content(): { start: number; end: number } {
    return { start: this.contentStart, end: this.at };
  }

  /** False after the last record. Throws {@link InvalidRecordError}. */
  next(): boolean {
    if (this.index === this.count) return false;
    if (this.at >= this.body.length) {
      throw new InvalidRecordError(`a batch declares ${this.count} records and has ${this.index}`);
    }
    const length = this.varint();
    const end = this.at + length;
    if (length < 0 || end > this.body.length) {
      throw new InvalidRecordError(
        `invalid record length ${length}: ${this.body.length - this.at} bytes are left in the batch`,
      );
    }
    this.skip(1, end);
    this.timestampDelta = this.varlong();
    this.offsetDelta = this.varint();
    this.contentStart = this.at;
    this.hasKey = this.skipKey(end);
    this.hasValue = this.skipNullable(end);
    this.skipHeaders(end);
    if (this.at !== end) throw new InvalidRecordError('a record does not match its declared length');
    this.index++;
    if (this.index === this.count && this.at < this.body.length) {
      throw new InvalidRecordError(`a batch has ${this.body.length - this.at} bytes after its last record`);
    }
    return true;
  }

  /** The index in the body of the next record. */
  get position(): number {
    return this.at;
  }

  /** Passes a record that is known to be valid, and leaves the fields as they are. */
  skipRecord(): void {
    this.skip(this.varint(), this.body.length);
    this.index++;
  }

  private skipKey(end: number): boolean {
    const length = this.varint();
    if (length < 0) return false;
    this.keyStart = this.at;
    this.skip(length, end);
    this.keyEnd = this.at;
    return true;
  }

  private skipHeaders(end: number): void {
    const headers = this.varint();
    if (headers < 0 || headers > end - this.at) {
      throw new InvalidRecordError(`a record declares ${headers} headers`);
    }
    for (let header = 0; header < headers; header++) {
      if (!this.skipNullable(end)) throw new InvalidRecordError('a record header has no key');
      this.skipNullable(end);
    }
  }

  /** Skips a nullable field. Returns whether it had a value, which means that its length is not negative. */
  private skipNullable(end: number): boolean {
    const length = this.varint();
    if (length < 0) return false;
    this.skip(length, end);
    return true;
  }

  private skip(length: number, end: number): void {
    if (length > end - this.at) throw new InvalidRecordError('a record ends inside one of its fields');
    this.at += length;
  }

  /** Most numbers have one byte, and this much is small enough to be inlined. */
  private varint(): number {
    const byte = this.body[this.at] ?? 0x80;
    if (byte >= 0x80) return this.longerVarint();
    this.at++;
    return (byte >>> 1) ^ -(byte & 1);
  }

  private longerVarint(): number {
    const { body } = this;
    let value = 0;
    for (let shift = 0; shift <= 28; shift += 7) {
      const byte = body[this.at++];
      if (byte === undefined) throw new InvalidRecordError('a batch ends inside a number');
      value |= (byte & 0x7f) << shift;
      if (byte < 0x80) return (value >>> 1) ^ -(value & 1);
    }
    throw new InvalidRecordError('a varint is longer than 32 bits');
  }

  private varlong(): Int64 {
    const { body, at } = this;
    // Up to two bytes need no floating-point arithmetic.
    if (((body[at] ?? 0) & (body[at + 1] ?? 0)) < 0x80) return this.varint();
    let value = 0;
    let scale = 1;
    for (let bytes = 0; bytes < 10; bytes++) {
      const byte = body[this.at++];
      if (byte === undefined) throw new InvalidRecordError('a batch ends inside a number');
      value += (byte & 0x7f) * scale;
      if (byte < 0x80) {
        if (value > Number.MAX_SAFE_INTEGER) return wideVarlong(body.subarray(at, this.at));
        return value % 2 === 0 ? value / 2 : -(value + 1) / 2;
      }
      scale *= 0x80;
    }
    throw new InvalidRecordError('a timestamp delta is longer than 64 bits');
  }
}

/** The whole zig-zag varint in these bytes. */
export function wideVarlong(bytes: Uint8Array): Int64 {
  let raw = 0n;
  for (const byte of bytes.toReversed()) raw = (raw << 7n) | BigInt(byte & 0x7f);
  return toInt64((raw >> 1n) ^ -(raw & 1n));
}
