import { copyMatch } from './copy-bytes.ts';
import { DecompressionError } from './errors.ts';
import { Xxh64 } from './xxh64.ts';
import {
  BlockType,
  type FrameMeasure,
  MAX_BLOCK_BYTES,
  MAX_WINDOW_BYTES,
  measureFrame,
  readBlockHeader,
} from './zstd-frame.ts';
import { ZstdLiterals } from './zstd-literals.ts';
import { countSequences, RecentOffsets, SequenceReader } from './zstd-sequences.ts';

/**
 * Decompresses zstd frames (RFC 8878) block by block, which neither `node:zlib` nor the WebAssembly library
 * does synchronously. Each chunk is valid until the next.
 */
export function* unzstdChunks(bytes: Buffer, verifiesChecksums = true): Generator<Buffer, void> {
  const literals = new ZstdLiterals();
  for (let at = 0; at < bytes.length; ) {
    const frame = measureFrame(bytes, at);
    if (frame.skippable) yield NOTHING;
    else yield* new FrameReader(bytes, frame, literals).blocks(verifiesChecksums);
    at = frame.end;
  }
}

const NOTHING = Buffer.alloc(0);

class FrameReader {
  private readonly bytes: Buffer;
  private readonly frame: FrameMeasure;
  /** Recent output, at least one window of it. */
  private readonly out: Buffer;
  private outAt = 0;
  private readonly literals: ZstdLiterals;
  private readonly sequences = new SequenceReader();
  private readonly offsets = new RecentOffsets();

  constructor(bytes: Buffer, frame: FrameMeasure, literals: ZstdLiterals) {
    const { windowBytes, boundBytes } = frame;
    const window = Math.min(windowBytes, boundBytes);
    if (window > MAX_WINDOW_BYTES)
      throw new DecompressionError(`zstd frame has a window of ${window} bytes, which is too large`);
    this.bytes = bytes;
    this.frame = frame;
    this.literals = literals;
    literals.begin();
    // With twice the window, the data is shifted occasionally instead of for every block.
    this.out = Buffer.allocUnsafeSlow(Math.min(boundBytes, 2 * window + MAX_BLOCK_BYTES));
  }

  *blocks(verifiesChecksum: boolean): Generator<Buffer, void> {
    const { bytes, frame } = this;
    const hash = verifiesChecksum && frame.checksum !== undefined ? new Xxh64() : undefined;
    let total = 0;
    for (let at = frame.blocksAt, isLast = false; !isLast; ) {
      const block = readBlockHeader(bytes, at);
      let left = block.size;
      do {
        this.makeRoom();
        const start = this.outAt;
        left -= this.decodeBlock(block.type, bytes.subarray(block.start, block.end), left);
        const chunk = this.out.subarray(start, this.outAt);
        total += chunk.length;
        hash?.update(chunk);
        yield chunk;
      } while (left > 0);
      at = block.end;
      isLast = block.isLast;
    }
    if (hash !== undefined && hash.low32() !== frame.checksum)
      throw new DecompressionError('zstd frame has a wrong checksum');
    if (frame.contentBytes !== undefined && frame.contentBytes !== total) {
      throw new DecompressionError(
        `zstd frame decompresses to ${total} bytes but declares ${frame.contentBytes}`,
      );
    }
  }

  private makeRoom(): void {
    const { out, outAt } = this;
    if (out.length - outAt >= MAX_BLOCK_BYTES || out.length === this.frame.boundBytes) return;
    const kept = Math.min(outAt, this.frame.windowBytes);
    out.copyWithin(0, outAt - kept, outAt);
    this.outAt = kept;
  }

  /** Returns how much of the block's size it consumed; an RLE block may need several calls. */
  private decodeBlock(type: number, block: Buffer, size: number): number {
    if (type === BlockType.compressed) {
      this.decompress(block);
      return size;
    }
    const count = Math.min(size, MAX_BLOCK_BYTES);
    if (type === BlockType.raw) block.copy(this.out, this.outAt);
    else this.out.fill(block[0] ?? 0, this.outAt, this.outAt + count);
    this.outAt += count;
    return count;
  }

  private decompress(block: Buffer): void {
    const { count, modesAt } = countSequences(block, this.literals.read(block));
    let literalsAt = 0;
    if (count > 0) literalsAt = this.runSequences(count, block.subarray(modesAt));
    else if (modesAt !== block.length) throw new DecompressionError('zstd block has trailing bytes');
    this.copyLiterals(literalsAt, this.literals.length - literalsAt, this.outAt + MAX_BLOCK_BYTES);
  }

  /** Executes the sequences, each a literal copy and a match. Returns the number of literals used. */
  private runSequences(count: number, section: Buffer): number {
    const { out } = this;
    const end = this.outAt + MAX_BLOCK_BYTES;
    let literalsAt = 0;
    this.sequences.read(section, count, (literalLength, offsetValue, matchLength) => {
      this.copyLiterals(literalsAt, literalLength, end);
      literalsAt += literalLength;
      const offset = this.offsets.offsetOf(offsetValue, literalLength);
      if (offset === 0 || offset > this.outAt || matchLength > end - this.outAt) {
        throw new DecompressionError('zstd match is invalid');
      }
      copyMatch(out, this.outAt, offset, matchLength);
      this.outAt += matchLength;
    });
    return literalsAt;
  }

  private copyLiterals(from: number, length: number, end: number): void {
    const { literals, out } = this;
    if (length > literals.length - from || length > end - this.outAt) {
      throw new DecompressionError('zstd block with too many literals');
    }
    if (length < 16)
      for (let at = 0; at < length; at++) out[this.outAt + at] = literals.bytes[from + at] ?? 0;
    else literals.bytes.copy(out, this.outAt, from, from + length);
    this.outAt += length;
  }
}
