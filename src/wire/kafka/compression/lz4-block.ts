/** LZ4's block format, through the addon or in JavaScript. */
import { nativeAddon } from '../../../base/optional-module.ts';
import { copyLiterals } from './copy-bytes.ts';
import { DecodeBuffer, decodeLiterals, decodeMatch } from './decode-buffer.ts';
import { DecompressionError } from './errors.ts';
import { findMatches, LAST_LITERALS, LAST_MATCH_MARGIN, MIN_MATCH_BYTES } from './find-matches.ts';

export const lz4Addon = nativeAddon<typeof import('lz4-napi')>('lz4-napi', [
  'compressSync',
  'uncompressSync',
  'compressFrameSync',
  'decompressFrameSync',
]);

/** The addon's blocks start with their uncompressed length. */
const PREFIX_BYTES = 4;
/** A token has four bits for each of two lengths. This value means that the length continues in further bytes. */
const LONG = 15;

export function compressLz4Block(bytes: Buffer): Buffer {
  return lz4Addon.get()?.compressSync(bytes).subarray(PREFIX_BYTES) ?? plainLz4Compress(bytes);
}

/** Allocates `maxBytes`. The block may refer to `window`, the output before it. */
export function decompressLz4Block(block: Buffer, maxBytes: number, window: Buffer): Buffer {
  const addon = lz4Addon.get();
  if (addon === undefined) return plainLz4Decompress(block, maxBytes, window);
  const withSize = Buffer.allocUnsafe(PREFIX_BYTES + block.length);
  withSize.writeUInt32LE(maxBytes);
  block.copy(withSize, PREFIX_BYTES);
  try {
    return addon.uncompressSync(withSize, window.length === 0 ? undefined : window);
  } catch (cause) {
    throw damaged({ cause });
  }
}

export function plainLz4Compress(bytes: Buffer): Buffer {
  const out = Buffer.allocUnsafe(16 + bytes.length + Math.ceil(bytes.length / 255));
  let to = 0;
  const writeLiterals = (start: number, end: number, matchCode: number): void => {
    out[to] = (Math.min(end - start, LONG) << 4) | Math.min(matchCode, LONG);
    to = copyLiterals(bytes, start, end, out, writeLongLength(end - start, out, to + 1));
  };
  const lastLiteralsAt = findMatches(bytes, (literalsAt, matchAt, distance, length) => {
    writeLiterals(literalsAt, matchAt, length - MIN_MATCH_BYTES);
    to = writeLongLength(length - MIN_MATCH_BYTES, out, out.writeUInt16LE(distance, to));
  });
  writeLiterals(lastLiteralsAt, bytes.length, 0);
  return out.subarray(0, to);
}

/** Writes the part of a length that does not fit in the token. */
function writeLongLength(length: number, out: Buffer, at: number): number {
  let to = at;
  for (let rest = length - LONG; rest >= 0; rest -= 255) out[to++] = Math.min(rest, 255);
  return to;
}

export function plainLz4Decompress(block: Buffer, maxBytes: number, window: Buffer): Buffer {
  const limit = window.length + maxBytes;
  const buffer = new DecodeBuffer(limit, block.length);
  const end = decodeLz4Block(buffer, buffer.load(block), window.copy(buffer.bytes), limit);
  const result = buffer.bytes.subarray(window.length, end);
  // A view would keep the window alive, for each of a frame's many small blocks.
  return window.length === 0 ? result : Buffer.from(result);
}

/** Decodes the input up to `end` into the output from `start`. Returns the index after the output. */
function decodeLz4Block(
  { bytes, view, inputAt }: DecodeBuffer,
  end: number,
  start: number,
  limit: number,
): number {
  let to = start;
  for (let at = inputAt; at < end; ) {
    const token = view.getUint8(at++);
    let literals = token >> 4;
    for (let more = literals === LONG ? 255 : 0; more === 255; literals += more) {
      if (at === end) throw damaged();
      more = view.getUint8(at++);
    }
    if (literals > end - at || literals > limit - to) throw damaged();
    decodeLiterals(bytes, view, at, to, literals);
    at += literals;
    to += literals;
    if (at === end) return to;
    if (end - at < 2) throw damaged();
    const distance = view.getUint16(at, true);
    at += 2;
    let length = MIN_MATCH_BYTES + (token & LONG);
    for (let more = (token & LONG) === LONG ? 255 : 0; more === 255; length += more) {
      if (at === end) throw damaged();
      more = view.getUint8(at++);
    }
    if (distance === 0 || distance > to || length > limit - to) throw damaged();
    decodeMatch(bytes, view, to, distance, length);
    to += length;
  }
  // A block must end with literals.
  throw damaged();
}

/**
 * Whether a block that can be decoded has output and ends as liblz4 requires, given a buffer of `maxBytes`. Reads only
 * the lengths.
 */
export function hasValidLz4Ending(block: Buffer, maxBytes: number): boolean {
  for (let at = 0, to = 0; at < block.length; ) {
    const token = block[at++] ?? 0;
    let literals = token >> 4;
    for (let more = literals === LONG ? 255 : 0; more === 255; literals += more) more = block[at++] ?? 0;
    at += literals;
    if (at === block.length) return literals >= (to === 0 ? 1 : LAST_LITERALS) && to + literals <= maxBytes;
    to += literals;
    if (maxBytes - to < LAST_MATCH_MARGIN) return false;
    at += 2;
    to += MIN_MATCH_BYTES + (token & LONG);
    for (let more = (token & LONG) === LONG ? 255 : 0; more === 255; to += more) more = block[at++] ?? 0;
  }
  return false;
}

function damaged(options?: ErrorOptions): DecompressionError {
  return new DecompressionError('LZ4 block is damaged', options);
}
