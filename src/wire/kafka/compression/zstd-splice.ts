import { BlockType, blockHeader, MAX_BLOCK_BYTES, measureFrame, readBlockHeader } from './zstd-frame.ts';
import { endOfLiterals } from './zstd-literals.ts';
import { type Sequence, writeSequences } from './zstd-sequence-writer.ts';
import { countSequences, RecentOffsets, SequenceReader, TableMode } from './zstd-sequences.ts';

/**
 * Adapts a frame's blocks for use in the middle of another frame. The library compresses only whole frames,
 * and some clients read only the first frame of a batch. `content` is the frame's decompressed data.
 */
export function splicedBlocks(frame: Buffer, content: Buffer): Buffer {
  const splice = new Splice();
  const parts: Buffer[] = [];
  for (let at = measureFrame(frame, 0).blocksAt, isLast = false; !isLast; ) {
    const header = readBlockHeader(frame, at);
    const block = frame.subarray(header.start, header.end);
    if (header.type === BlockType.compressed) {
      const fitted = splice.fit(block);
      // Store all blocks raw, not just this one: later blocks may depend on its tables.
      if (fitted.length >= MAX_BLOCK_BYTES) return rawBlocks(content);
      parts.push(blockHeader(header.type, fitted.length), fitted);
    } else parts.push(blockHeader(header.type, header.size), block);
    at = header.end;
    isLast = header.isLast;
  }
  return Buffer.concat(parts);
}

function rawBlocks(content: Buffer): Buffer {
  const parts: Buffer[] = [];
  for (let at = 0; at < content.length; at += MAX_BLOCK_BYTES) {
    const block = content.subarray(at, at + MAX_BLOCK_BYTES);
    parts.push(blockHeader(BlockType.raw, block.length), block);
  }
  return Buffer.concat(parts);
}

/**
 * Blocks depend on the start of their frame only through the three repeat offsets (RFC 8878, section
 * 3.1.1.5). These differ in the middle of another frame, so sequences that use them are rewritten with
 * explicit offsets.
 */
class Splice {
  private readonly reader = new SequenceReader();
  private readonly ofCompressor = new RecentOffsets();
  private readonly ofReader = new RecentOffsets();
  /** Whether the last sequences were rewritten without their tables. */
  private lacksTables = false;

  constructor() {
    this.ofReader.recent = [Number.NaN, Number.NaN, Number.NaN];
  }

  fit(block: Buffer): Buffer {
    const agree = this.ofCompressor.recent.every((offset, place) => offset === this.ofReader.recent[place]);
    if (agree && !this.lacksTables) return block;
    const { count, modesAt } = countSequences(block, endOfLiterals(block));
    if (count === 0) return block;
    const modes = block[modesAt] ?? 0;
    let isChanged =
      this.lacksTables && [2, 4, 6].some((shift) => ((modes >> shift) & 3) === TableMode.asBefore);
    const sequences: Sequence[] = [];
    this.reader.read(block.subarray(modesAt), count, (literalLength, packed, matchLength) => {
      const offsetValue = this.forReader(packed, literalLength);
      if (offsetValue !== packed) isChanged = true;
      sequences.push({ literalLength, offsetValue, matchLength });
    });
    this.lacksTables = isChanged;
    return isChanged ? Buffer.concat([block.subarray(0, modesAt), writeSequences(sequences)]) : block;
  }

  private forReader(offsetValue: number, literalLength: number): number {
    const offset = this.ofCompressor.offsetOf(offsetValue, literalLength);
    const { recent } = this.ofReader;
    if (this.ofReader.offsetOf(offsetValue, literalLength) === offset) return offsetValue;
    this.ofReader.recent = [offset, recent[0], recent[1]];
    return offset + 3;
  }
}
