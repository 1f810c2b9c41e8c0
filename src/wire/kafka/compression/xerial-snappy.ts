import type { BlockDecoders } from './block-decoders.ts';
import { NOT_DECODED } from './decode-buffer.ts';
import { DecompressionError } from './errors.ts';
import { compressSnappyBlock, decompressSnappyBlock, readPreamble } from './snappy-block.ts';

/**
 * Snappy as Kafka clients write it: the framing of the Java library "xerial", which is a 16-byte header and then
 * blocks of int32 length and raw snappy bytes. Some old clients write one raw block without any framing;
 * reading accepts that too.
 */
const HEADER = Buffer.from('82534e41505059000000000100000001', 'hex');
const MAGIC_BYTES = 8;
/** Uncompressed bytes per block: the Java library's default. */
const BLOCK_BYTES = 32 * 1024;

export function compressXerial(bytes: Buffer): Buffer {
  const parts: Buffer[] = [HEADER];
  for (let at = 0; at < bytes.length; at += BLOCK_BYTES) {
    const block = compressSnappyBlock(bytes.subarray(at, at + BLOCK_BYTES));
    const length = Buffer.allocUnsafe(4);
    length.writeInt32BE(block.length, 0);
    parts.push(length, block);
  }
  return Buffer.concat(parts);
}

export function decompressSnappy(bytes: Buffer, limitBytes: number): Buffer {
  const parts = [...snappyChunks(bytes, limitBytes)];
  const only = parts[0];
  return parts.length === 1 && only !== undefined ? only : Buffer.concat(parts);
}

/** Decompresses block by block. */
export function* snappyChunks(bytes: Buffer, limitBytes: number): Generator<Buffer, void> {
  let total = 0;
  for (const block of snappyBlocks(bytes)) {
    const part = decompressSnappyBlock(block, limitBytes - total);
    total += part.length;
    yield part;
  }
}

/** Decompresses with `decoders`. Returns the output's length, or {@link NOT_DECODED}. */
export function decodeXerial(bytes: Buffer, decoders: BlockDecoders, capacityBytes: number): number {
  let to = 0;
  for (const block of snappyBlocks(bytes)) {
    const { length, end } = readPreamble(block);
    if (length > capacityBytes - to) return NOT_DECODED;
    if (decoders.decode('snappy', block.subarray(end), to, to + length) !== to + length) return NOT_DECODED;
    to += length;
  }
  return to;
}

/** Iterates the raw blocks without decompressing them. */
export function* snappyBlocks(bytes: Buffer): Generator<Buffer, void> {
  if (!isHeaderAt(bytes, 0)) {
    yield bytes;
    return;
  }
  let at = HEADER.length;
  while (at < bytes.length) {
    // A concatenated stream has its own header.
    if (isHeaderAt(bytes, at)) {
      at += HEADER.length;
      continue;
    }
    const block = blockAt(bytes, at);
    yield block;
    at += 4 + block.length;
  }
}

/**
 * Whether Java's decoder is certain to read bytes that ours has read. It refuses a version below 1, and recurses at
 * each further header.
 */
export function isSnappyForJava(bytes: Buffer): boolean {
  if (!isHeaderAt(bytes, 0)) return true;
  for (let at = HEADER.length; at < bytes.length; at += 4 + bytes.readUInt32BE(at))
    if (isHeaderAt(bytes, at)) return false;
  return bytes.readInt32BE(MAGIC_BYTES) >= 1;
}

function isHeaderAt(bytes: Buffer, at: number): boolean {
  if (bytes.length - at < HEADER.length) return false;
  for (let index = 0; index < MAGIC_BYTES; index++) if (bytes[at + index] !== HEADER[index]) return false;
  return true;
}

function blockAt(bytes: Buffer, at: number): Buffer {
  const left = bytes.length - at - 4;
  const length = left < 0 ? -1 : bytes.readInt32BE(at);
  if (length < 0 || length > left) {
    throw new DecompressionError(`snappy block at ${at} is truncated or has a bad length`);
  }
  return bytes.subarray(at + 4, at + 4 + length);
}
