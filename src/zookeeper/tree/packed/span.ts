/** Up to these sizes, a loop is faster than a call into the runtime. */
const LOOP_BYTES = 160;
const LOOP_CHARACTERS = 48;

/**
 * A reusable view of a byte range. Creating a Buffer for each range would cost more than processing its
 * bytes.
 */
export class Span {
  buffer: Buffer;
  /** A view of the same memory. */
  view: DataView;
  at = 0;
  length: number;

  constructor(buffer: Buffer = Buffer.alloc(0)) {
    this.buffer = buffer;
    this.view = new DataView(buffer.buffer, buffer.byteOffset, buffer.length);
    this.length = buffer.length;
  }

  get end(): number {
    return this.at + this.length;
  }

  move(at: number, length: number): this {
    this.at = at;
    this.length = length;
    return this;
  }

  /** Points this span into another span's buffer. `at` is relative to the start of that buffer. */
  moveInto({ buffer, view }: Span, at: number, length: number): this {
    if (this.view !== view) {
      this.buffer = buffer;
      this.view = view;
    }
    return this.move(at, length);
  }

  /** Encodes text as UTF-8, at the start of this span's buffer if it fits. */
  encode(text: string): Span {
    const { buffer } = this;
    if (3 * text.length > buffer.length) return new Span(Buffer.from(text));
    if (text.length > LOOP_CHARACTERS) return this.move(0, buffer.write(text));
    let bits = 0;
    for (let i = 0; i < text.length; i++) {
      const unit = text.charCodeAt(i);
      buffer[i] = unit;
      bits |= unit;
    }
    return this.move(0, bits < 0x80 ? text.length : buffer.write(text));
  }

  decode(): string {
    return this.buffer.toString('utf8', this.at, this.end);
  }

  /** The number of UTF-8 characters, which is that of the bytes other than continuation bytes. */
  characters(): number {
    const { buffer, at, end } = this;
    let count = 0;
    for (let i = at; i < end; i++) if (((buffer[i] as number) & 0xc0) !== 0x80) count++;
    return count;
  }

  /** Whether another span's buffer has the same bytes at `from`. */
  isAt({ buffer: other }: Span, from: number): boolean {
    const { buffer, at, length } = this;
    for (let i = 0; i < length; i++) if (buffer[at + i] !== other[from + i]) return false;
    return true;
  }

  /** Copies into another span's buffer and returns the end offset. */
  copyTo(target: Span, to: number): number {
    const { buffer, view, at, length } = this;
    if (length > LOOP_BYTES) return to + buffer.copy(target.buffer, to, at, at + length);
    const into = target.view;
    let i = 0;
    for (; i + 4 <= length; i += 4) into.setInt32(to + i, view.getInt32(at + i, true), true);
    for (; i < length; i++) into.setUint8(to + i, view.getUint8(at + i));
    return to + length;
  }
}
