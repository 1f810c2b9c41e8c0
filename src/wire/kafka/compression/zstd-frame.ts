import { DecompressionError } from './errors.ts';

const FRAME_MAGIC = 0xfd2f_b528;
const SKIPPABLE_MAGIC = 0x184d_2a50;
const SIZE_IN_FOUR_BYTES = 0x80;
const DICTIONARY_ID_BYTES = [0, 1, 2, 4];
/** Maximum block size, compressed or not. */
export const MAX_BLOCK_BYTES = 128 * 1024;
/** Maximum window size, as in the decoders of Java clients. */
export const MAX_WINDOW_BYTES = 128 * 1024 * 1024;

/** The block types in the three-byte block header. */
export const BlockType = { raw: 0, repeated: 1, compressed: 2 } as const;

export interface FrameMeasure {
  /** Index after the frame. */
  end: number;
  skippable: boolean;
  /** Index of the first block. */
  blocksAt: number;
  /** How far back its blocks may refer. */
  windowBytes: number;
  /** Upper bound of the frame's decompressed size, from its block headers. */
  boundBytes: number;
  blockCount: number;
  /** The blocks whose headers do not state their decompressed size. */
  compressedBlockCount: number;
  /** The largest size in its block headers. */
  largestBlockBytes: number;
  /** The low 32 bits of the content's XXH64, if the frame has them. */
  checksum?: number | undefined;
  /** The content size declared in the header, if any. */
  contentBytes?: number | undefined;
}

export interface BlockHeader {
  type: number;
  /** The decompressed size or, for a compressed block, its stored size. */
  size: number;
  isLast: boolean;
  /** The range of the block's content. */
  start: number;
  end: number;
}

/** Scans a frame's blocks without decompressing them (RFC 8878, section 3.1). */
export function measureFrame(bytes: Buffer, start: number): FrameMeasure {
  need(bytes, start, 8);
  const magic = bytes.readUInt32LE(start);
  if (magic >= SKIPPABLE_MAGIC && magic < SKIPPABLE_MAGIC + 16) {
    const size = bytes.readUInt32LE(start + 4);
    need(bytes, start + 8, size);
    const end = start + 8 + size;
    return {
      end,
      skippable: true,
      blocksAt: end,
      windowBytes: 0,
      boundBytes: 0,
      blockCount: 0,
      compressedBlockCount: 0,
      largestBlockBytes: 0,
    };
  }
  if (magic !== FRAME_MAGIC) throw new DecompressionError('not a zstd frame');
  const descriptor = bytes.readUInt8(start + 4);
  const singleSegment = (descriptor & 0x20) !== 0;
  const dictionaryBytes = DICTIONARY_ID_BYTES[descriptor & 0x03] ?? 0;
  const sizeFlag = descriptor >> 6;
  const contentSizeBytes = sizeFlag === 0 ? (singleSegment ? 1 : 0) : 1 << sizeFlag;
  let at = start + 5 + (singleSegment ? 0 : 1) + dictionaryBytes;
  need(bytes, at, contentSizeBytes);
  const contentBytes = readContentSize(bytes, at, contentSizeBytes);
  at += contentSizeBytes;
  const windowBytes = singleSegment ? (contentBytes ?? 0) : windowSize(bytes.readUInt8(start + 5));
  const blocks = measureBlocks(bytes, at);
  const end = blocks.end + ((descriptor & 0x04) === 0 ? 0 : 4);
  need(bytes, blocks.end, end - blocks.end);
  const { boundBytes, blockCount, compressedBlockCount, largestBlockBytes } = blocks;
  return {
    end,
    skippable: false,
    blocksAt: at,
    windowBytes,
    boundBytes,
    blockCount,
    compressedBlockCount,
    largestBlockBytes,
    checksum: end === blocks.end ? undefined : bytes.readUInt32LE(blocks.end),
    contentBytes,
  };
}

/** Decodes the window descriptor: an exponent and a mantissa in eighths. */
function windowSize(descriptor: number): number {
  return ((1 << (descriptor >> 3)) >>> 0) * 128 * (8 + (descriptor & 7));
}

function measureBlocks(
  bytes: Buffer,
  at: number,
): Pick<FrameMeasure, 'end' | 'boundBytes' | 'blockCount' | 'compressedBlockCount' | 'largestBlockBytes'> {
  let boundBytes = 0;
  let compressedBlockCount = 0;
  let largestBlockBytes = 0;
  for (let blockCount = 1; ; blockCount++) {
    const block = readBlockHeader(bytes, at);
    boundBytes += block.type === BlockType.compressed ? MAX_BLOCK_BYTES : block.size;
    if (block.type === BlockType.compressed) compressedBlockCount++;
    largestBlockBytes = Math.max(largestBlockBytes, block.size);
    at = block.end;
    if (block.isLast) return { end: at, boundBytes, blockCount, compressedBlockCount, largestBlockBytes };
  }
}

export function readBlockHeader(bytes: Buffer, at: number): BlockHeader {
  need(bytes, at, 3);
  const header = bytes.readUIntLE(at, 3);
  const type = (header >> 1) & 0x03;
  const size = header >> 3;
  const stored = type === BlockType.repeated ? 1 : size;
  if (type === 3 || (size > MAX_BLOCK_BYTES && type !== BlockType.repeated)) {
    throw new DecompressionError(`invalid zstd block of type ${type} and ${size} bytes`);
  }
  const start = at + 3;
  need(bytes, start, stored);
  return { type, size, isLast: (header & 1) !== 0, start, end: start + stored };
}

export function blockHeader(type: number, size: number, isLast = false): Buffer {
  const header = Buffer.allocUnsafe(3);
  header.writeUIntLE((size << 3) | (type << 1) | Number(isLast), 0, 3);
  return header;
}

/**
 * The header of a frame without a checksum. It declares the content size, without which kafka-python
 * decompresses at most 1 MiB.
 */
export function frameHeader(windowBytes: number, contentBytes: number): Buffer {
  const header = Buffer.allocUnsafe(10);
  header.writeUInt32LE(FRAME_MAGIC);
  header[4] = SIZE_IN_FOUR_BYTES;
  header[5] = (Math.ceil(Math.log2(windowBytes)) - 10) << 3;
  header.writeUInt32LE(contentBytes, 6);
  return header;
}

function readContentSize(bytes: Buffer, at: number, length: number): number | undefined {
  switch (length) {
    case 0:
      return undefined;
    case 1:
      return bytes.readUInt8(at);
    case 2:
      return bytes.readUInt16LE(at) + 256;
    case 4:
      return bytes.readUInt32LE(at);
    default:
      return Number(bytes.readBigUInt64LE(at));
  }
}

function need(bytes: Buffer, at: number, length: number): void {
  if (length > bytes.length - at) throw new DecompressionError('zstd frame is truncated');
}
