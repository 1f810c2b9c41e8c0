import type { Steps } from '../../../base/steps.ts';
import type { BlockDecoders } from './block-decoders.ts';
import { NOT_DECODED } from './decode-buffer.ts';
import { DecompressionError, DecompressionLimitError } from './errors.ts';
import { compressLz4Block, decompressLz4Block, hasValidLz4Ending, lz4Addon } from './lz4-block.ts';
import { xxh32 } from './xxh32.ts';

/**
 * The standard LZ4 frame format. Magic 0 has a historical bug: its header checksum also covers the frame's
 * magic number, so writers must reproduce the wrong byte and readers must not check it (KIP-57).
 */
const FRAME_MAGIC = 0x184d2204;
const BLOCK_CHECKSUM = 0x10;
const CONTENT_SIZE = 0x08;
const CONTENT_CHECKSUM = 0x04;
const DICTIONARY_ID = 0x01;
const RESERVED_FLAGS = 0x02;
const RESERVED_IN_DESCRIPTOR = 0x8f;
const UNCOMPRESSED_BLOCK = 0x8000_0000;
const MAX_BLOCK_BYTES = [64 * 1024, 256 * 1024, 1024 * 1024, 4 * 1024 * 1024];
/** Maximum expansion of one compressed byte: a length byte of a long match. */
const MAX_RATIO = 255;
/** How far back a block may refer. */
const WINDOW_BYTES = 64 * 1024;
const INDEPENDENT_BLOCKS = 0x20;
/** Approximate throughput of {@link hasValidLz4Ending}. */
const CHECKED_BYTES_PER_US = 300;
/** Approximate throughput of {@link xxh32}. */
const HASHED_BYTES_PER_US = 1000;

interface FrameHeader {
  flags: number;
  maxBlockBytes: number;
  /** Index of the header checksum. */
  checksumAt: number;
}

export function compressLz4(bytes: Buffer, historicHeaderChecksum: boolean): Buffer {
  const frame = lz4Addon.get()?.compressFrameSync(bytes) ?? compressByBlocks(bytes);
  if (historicHeaderChecksum) {
    const { checksumAt } = readHeader(frame);
    frame[checksumAt] = headerChecksum(frame.subarray(0, checksumAt));
  }
  return frame;
}

function compressByBlocks(bytes: Buffer): Buffer {
  const parts = [lz4FrameHeader(false)];
  for (let at = 0; at < bytes.length; at += WINDOW_BYTES)
    parts.push(lz4Block(bytes.subarray(at, at + WINDOW_BYTES)));
  return Buffer.concat([...parts, Buffer.alloc(4)]);
}

/**
 * The header for independent blocks of up to 64 KiB, as Java clients write it. Four zero bytes end the frame.
 */
export function lz4FrameHeader(historicHeaderChecksum: boolean): Buffer {
  const header = Buffer.from('04224d18604000', 'hex');
  header[6] = headerChecksum(header.subarray(historicHeaderChecksum ? 0 : 4, 6));
  return header;
}

/** One block of such a frame. */
export function lz4Block(bytes: Buffer): Buffer {
  const packed = compressLz4Block(bytes);
  const isSmaller = packed.length < bytes.length;
  const length = Buffer.allocUnsafe(4);
  length.writeUInt32LE(isSmaller ? packed.length : UNCOMPRESSED_BLOCK + bytes.length);
  return Buffer.concat([length, isSmaller ? packed : bytes]);
}

export function decompressLz4(bytes: Buffer, limitBytes: number, historicHeaderChecksum: boolean): Buffer {
  const header = readHeader(bytes);
  const right = headerChecksum(bytes.subarray(4, header.checksumAt));
  const frame = bytes.subarray(0, checkBlocks(bytes, header, limitBytes));
  if (bytes[header.checksumAt] === right) return decompressFrame(frame, limitBytes);
  if (!historicHeaderChecksum) throw new DecompressionError('LZ4 frame header has a wrong checksum');
  const corrected = Buffer.from(frame);
  corrected[header.checksumAt] = right;
  return decompressFrame(corrected, limitBytes);
}

/**
 * Decompresses a frame block by block. Content checksums are not verified, because the batch CRC covers the
 * compressed bytes.
 */
export function* lz4Chunks(bytes: Buffer, historicHeaderChecksum: boolean): Generator<Buffer, void> {
  const header = readHeader(bytes);
  const right = headerChecksum(bytes.subarray(4, header.checksumAt));
  if (bytes[header.checksumAt] !== right && !historicHeaderChecksum) {
    throw new DecompressionError('LZ4 frame header has a wrong checksum');
  }
  const isLinked = (header.flags & INDEPENDENT_BLOCKS) === 0;
  let window = Buffer.alloc(0);
  for (const { start, end, compressed } of blocksIn(bytes, header)) {
    // Java consumers treat an empty block as the end mark, so anything after it would be accepted but never
    // read.
    if (start === end) return;
    const block = bytes.subarray(start, end);
    const mostBytes = Math.min(header.maxBlockBytes, block.length * MAX_RATIO);
    const chunk = compressed ? decompressLz4Block(block, mostBytes, window) : block;
    yield chunk;
    if (isLinked) window = Buffer.concat([window, chunk]).subarray(-WINDOW_BYTES);
  }
}

/**
 * Decompresses a frame with `decoders`. Returns the output's length, or
 * {@link NOT_DECODED}, also for a valid frame that Java's decoder may refuse.
 */
export function decodeLz4Frame(bytes: Buffer, decoders: BlockDecoders, capacityBytes: number): number {
  const header = readHeader(bytes);
  const { checksumAt, maxBlockBytes } = header;
  if (!hasPlainBlocks(header)) return NOT_DECODED;
  if (bytes[checksumAt] !== headerChecksum(bytes.subarray(4, checksumAt))) return NOT_DECODED;
  let to = 0;
  let endMarkAt = checksumAt + 1;
  for (const { start, end, compressed } of blocksIn(bytes, header)) {
    const limit = Math.min(capacityBytes, to + maxBlockBytes);
    const blockAt = to;
    if (compressed) to = decoders.decode('lz4', bytes.subarray(start, end), to, limit);
    else to = end - start > limit - to ? NOT_DECODED : to + bytes.copy(decoders.output, to, start, end);
    // Readers stop at a block without output, so the general path decides about such a frame.
    if (to === NOT_DECODED || to === blockAt) return NOT_DECODED;
    endMarkAt = end;
  }
  const end = frameEnd(header, endMarkAt);
  if (end > bytes.length) return NOT_DECODED;
  if ((header.flags & CONTENT_SIZE) !== 0 && bytes.readBigUInt64LE(6) !== BigInt(to)) return NOT_DECODED;
  if ((header.flags & CONTENT_CHECKSUM) === 0) return to;
  return bytes.readUInt32LE(end - 4) === xxh32(decoders.output.subarray(0, to)) ? to : NOT_DECODED;
}

/** Whether the blocks are independent and have no checksums. */
function hasPlainBlocks({ flags }: FrameHeader): boolean {
  return (flags & (INDEPENDENT_BLOCKS | BLOCK_CHECKSUM)) === INDEPENDENT_BLOCKS;
}

/**
 * Whether all blocks are stored uncompressed, as happens with encrypted or already compressed data, and there
 * is no checksum to verify.
 */
export function isStoredLz4(bytes: Buffer): boolean {
  const header = readHeader(bytes);
  if (!hasPlainBlocks(header) || (header.flags & (CONTENT_CHECKSUM | CONTENT_SIZE)) !== 0) return false;
  for (const { compressed } of blocksIn(bytes, header)) if (compressed) return false;
  return true;
}

/**
 * Whether Java's decoder is certain to read a frame that ours has read. It refuses linked blocks, stops at an empty
 * block, and verifies block checksums. Each pass over a block is a step.
 */
export function* checkLz4ForJava(bytes: Buffer): Steps<boolean> {
  const header = readHeader(bytes);
  if ((header.flags & INDEPENDENT_BLOCKS) === 0) return false;
  let endMarkAt = 0;
  for (const { start, end, compressed, next } of blocksIn(bytes, header)) {
    if (start === end) return false;
    endMarkAt = next;
    if ((header.flags & BLOCK_CHECKSUM) !== 0) {
      if (bytes.readUInt32LE(end) !== xxh32(bytes.subarray(start, end))) return false;
      yield 1 + (end - start) / HASHED_BYTES_PER_US;
    }
    if (!compressed) continue;
    if (!hasValidLz4Ending(bytes.subarray(start, end), header.maxBlockBytes)) return false;
    yield 1 + (end - start) / CHECKED_BYTES_PER_US;
  }
  return frameEnd(header, endMarkAt) <= bytes.length;
}

function frameEnd({ flags }: FrameHeader, endMarkAt: number): number {
  return endMarkAt + 4 + ((flags & CONTENT_CHECKSUM) === 0 ? 0 : 4);
}

/** Iterates the blocks without decompressing them. */
export function lz4Blocks(bytes: Buffer): Iterable<unknown> {
  return blocksIn(bytes, readHeader(bytes));
}

function decompressFrame(frame: Buffer, limitBytes: number): Buffer {
  const addon = lz4Addon.get();
  let result: Buffer;
  try {
    result = addon?.decompressFrameSync(frame) ?? Buffer.concat([...lz4Chunks(frame, false)]);
  } catch (error) {
    throw new DecompressionError('LZ4 frame is damaged', { cause: error });
  }
  if (result.length > limitBytes) throw new DecompressionLimitError(limitBytes);
  return result;
}

function readHeader(bytes: Buffer): FrameHeader {
  if (bytes.length < 7 || bytes.readUInt32LE(0) !== FRAME_MAGIC) {
    throw new DecompressionError('not an LZ4 frame');
  }
  const flags = bytes.readUInt8(4);
  const descriptor = bytes.readUInt8(5);
  const maxBlockBytes = MAX_BLOCK_BYTES[((descriptor >> 4) & 0x07) - 4];
  const unknown = (flags & (DICTIONARY_ID | RESERVED_FLAGS)) | (descriptor & RESERVED_IN_DESCRIPTOR);
  if (flags >> 6 !== 1 || unknown !== 0 || maxBlockBytes === undefined) {
    throw new DecompressionError(
      `LZ4 frame has unsupported flags ${flags} or block descriptor ${descriptor}`,
    );
  }
  const checksumAt = 6 + ((flags & CONTENT_SIZE) === 0 ? 0 : 8);
  if (bytes.length <= checksumAt) throw new DecompressionError('LZ4 frame header is truncated');
  return { flags, maxBlockBytes, checksumAt };
}

/**
 * Returns the end of the frame. Block sizes bound the output, so a decompression bomb is rejected up front.
 */
function checkBlocks(bytes: Buffer, header: FrameHeader, limitBytes: number): number {
  let bound = 0;
  let at = header.checksumAt + 1;
  for (const { start, end, compressed, next } of blocksIn(bytes, header)) {
    bound += compressed ? Math.min(header.maxBlockBytes, (end - start) * MAX_RATIO) : end - start;
    if (bound > limitBytes) throw new DecompressionLimitError(limitBytes);
    at = next;
  }
  const end = frameEnd(header, at);
  if (end > bytes.length) throw new DecompressionError('LZ4 frame ends without its content checksum');
  return end;
}

interface Block {
  readonly start: number;
  readonly end: number;
  readonly compressed: boolean;
  /** Index after its checksum. */
  readonly next: number;
}

/** The blocks of a frame up to its end mark. */
function* blocksIn(bytes: Buffer, header: FrameHeader): Generator<Block, void> {
  const trailer = (header.flags & BLOCK_CHECKSUM) === 0 ? 0 : 4;
  for (let at = header.checksumAt + 1; ; ) {
    if (bytes.length - at < 4) throw new DecompressionError('LZ4 frame ends without its end mark');
    const word = bytes.readUInt32LE(at);
    if (word === 0) return;
    const start = at + 4;
    const size = word & ~UNCOMPRESSED_BLOCK;
    if (size > header.maxBlockBytes || size + trailer > bytes.length - start) {
      throw new DecompressionError(
        `LZ4 block at ${start} has the invalid size ${size}: ${bytes.length - start} bytes are left`,
      );
    }
    at = start + size + trailer;
    yield { start, end: start + size, compressed: word < UNCOMPRESSED_BLOCK, next: at };
  }
}

/** The second byte of the XXH32 of a frame descriptor. */
function headerChecksum(bytes: Buffer): number {
  return (xxh32(bytes) >>> 8) & 0xff;
}
