/**
 * Finds compressed records that our decoders accept, but those of Java's consumer may refuse. Ours cannot be as
 * strict, because logs contain such batches. All functions take bytes that have been decompressed without an error.
 */
import type { Steps } from '../../../base/steps.ts';
import { blockDecoders } from '../compression/block-decoders.ts';
import { checkLz4ForJava } from '../compression/lz4-frame.ts';
import { isSnappyForJava } from '../compression/xerial-snappy.ts';
import { MAX_BLOCK_BYTES, MAX_WINDOW_BYTES, measureFrame } from '../compression/zstd-frame.ts';
import type { CompressionName } from './batch.ts';

/** The trailer of an empty member, and the magic number of the next. */
const AFTER_EMPTY_MEMBER = Buffer.from('00000000000000001f8b', 'hex');
/** An empty member has 20 bytes, plus its optional name and comment. */
const EMPTY_MEMBER_BYTES = 256;
const ZSTD_FLAGS_AT = 4;
const ZSTD_DICTIONARY_ID = 0x03;

/** For bytes that were decompressed to `body` in one step. */
export function isJavaReadable(codec: CompressionName, bytes: Buffer, body: Buffer): boolean {
  if (codec !== 'lz4') return hasReadableFraming(codec, bytes, body.length);
  // The WebAssembly decoder accepts only frames that Java reads.
  if (body.buffer === blockDecoders.get()?.output.buffer) return true;
  const steps = checkLz4ForJava(bytes);
  for (;;) {
    const step = steps.next();
    if (step.done === true) return step.value;
  }
}

/** For bytes that were decompressed in chunks, with `isStrict`. A chunk of zstd is one block. */
export function* isJavaReadableInSteps(
  codec: CompressionName,
  bytes: Buffer,
  bodyBytes: number,
  largestChunkBytes: number,
): Steps<boolean> {
  if (codec === 'lz4') return yield* checkLz4ForJava(bytes);
  if (codec === 'zstd') return isReadableZstd(bytes, bodyBytes, largestChunkBytes);
  return hasReadableFraming(codec, bytes, bodyBytes);
}

function hasReadableFraming(
  codec: Exclude<CompressionName, 'lz4'>,
  bytes: Buffer,
  bodyBytes: number,
): boolean {
  if (codec === 'gzip') return isReadableGzip(bytes, bodyBytes);
  if (codec === 'zstd') return isReadableZstd(bytes, bodyBytes);
  return codec === 'none' || isSnappyForJava(bytes);
}

/** Java recurses at each empty member, and older clients can stop between members, so there must be only one. */
function isReadableGzip(bytes: Buffer, bodyBytes: number): boolean {
  if (bytes.subarray(0, EMPTY_MEMBER_BYTES).includes(AFTER_EMPTY_MEMBER)) return false;
  // The last member's trailer counts only that member's output.
  return bytes.readUInt32LE(bytes.length - 4) === bodyBytes % 2 ** 32;
}

/**
 * Java decodes zstd as a stream, which limits the window, and limits each block to the window. Several frames are
 * too rare to check each.
 *
 * Decompression in one step does not report the size of each block, and a second pass over the sequences costs as much
 * as a rebuild. So without `largestChunkBytes`, only the total output of the compressed blocks is checked.
 */
function isReadableZstd(bytes: Buffer, bodyBytes: number, largestChunkBytes = 0): boolean {
  const { end, windowBytes, boundBytes, compressedBlockCount, largestBlockBytes } = measureFrame(bytes, 0);
  if (end !== bytes.length || (bytes.readUInt8(ZSTD_FLAGS_AT) & ZSTD_DICTIONARY_ID) !== 0) return false;
  const blockLimitBytes = Math.min(windowBytes, MAX_BLOCK_BYTES);
  const otherBlocksBytes = boundBytes - compressedBlockCount * MAX_BLOCK_BYTES;
  return (
    windowBytes <= MAX_WINDOW_BYTES &&
    Math.max(largestBlockBytes, largestChunkBytes) <= blockLimitBytes &&
    bodyBytes - otherBlocksBytes <= compressedBlockCount * blockLimitBytes
  );
}
