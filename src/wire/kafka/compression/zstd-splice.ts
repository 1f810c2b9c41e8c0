import { BlockType, blockHeader, MAX_BLOCK_BYTES, measureFrame, readBlockHeader } from './zstd-frame.ts';
import { endOfLiterals } from './zstd-literals.ts';
import { type Sequence, writeSequences } from './zstd-sequence-writer.ts';
import { countSequences, RecentOffsets, SequenceReader, TableMode } from './zstd-sequences.ts';

/**
 * The blocks of a frame, fit to stand in the middle of another: the library packs whole frames only, and not every client
 * reads on behind the first frame of a batch. `content` is what the frame unpacks to.
 */
export function splicedBlocks(frame: Buffer, content: Buffer): Buffer {
  const splice = new Splice();
  const parts: Buffer[] = [];
  for (let at = measureFrame(frame, 0).blocksAt, isLast = false; !isLast; ) {
    const header = readBlockHeader(frame, at);
    const block = frame.subarray(header.start, header.end);
    if (header.type === BlockType.compressed) {
      const fitted = splice.fit(block);
      // Not this block alone: later ones may need its codes.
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
 * All that blocks take from the start of their frame is three recent offsets (RFC 8878, section 3.1.1.5). In the middle of
 * another a reader has different ones, so sequences that rely on them get their offsets spelled out.
 */
class Splice {
  private readonly reader = new SequenceReader();
  private readonly ofCompressor = new RecentOffsets();
  private readonly ofReader = new RecentOffsets();
  /** The last sequences were written anew, without their tables. */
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
