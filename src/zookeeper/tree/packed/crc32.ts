import { crc32 as zlibCrc32 } from 'node:zlib';
import type { Span } from './span.ts';

/** Below this size, the overhead of calling zlib outweighs its speed. */
const ZLIB_BYTES = 384;

/** Slicing-by-8 tables: the contribution of a byte that is followed by zero to seven others. */
const TABLES = new Int32Array(8 * 256);
for (let i = 0; i < TABLES.length; i++) {
  let sum = i < 256 ? i : (TABLES[i - 256] as number);
  for (let bit = 0; bit < 8; bit++) sum = (sum >>> 1) ^ (sum & 1 ? 0xedb8_8320 : 0);
  TABLES[i] = sum;
}

/** CRC-32 of a range of a span's buffer, continuing from `start`. Signed, so that V8 need not box it. */
export function crc32({ buffer, view }: Span, from: number, end: number, start: number): number {
  if (end - from >= ZLIB_BYTES) return zlibCrc32(buffer.subarray(from, end), start >>> 0) | 0;
  const tables = TABLES;
  let sum = ~start;
  let at = from;
  for (; at + 8 <= end; at += 8) {
    sum =
      ofWord(tables, 0, view.getInt32(at + 4, true)) ^ ofWord(tables, 1024, sum ^ view.getInt32(at, true));
  }
  if (at + 4 <= end) {
    sum = ofWord(tables, 0, sum ^ view.getInt32(at, true));
    at += 4;
  }
  for (; at < end; at++) sum = (sum >>> 8) ^ (tables[(sum ^ view.getUint8(at)) & 0xff] as number);
  return ~sum;
}

function ofWord(tables: Int32Array, first: number, word: number): number {
  return (
    (tables[first + 768 + (word & 0xff)] as number) ^
    (tables[first + 512 + ((word >>> 8) & 0xff)] as number) ^
    (tables[first + 256 + ((word >>> 16) & 0xff)] as number) ^
    (tables[first + (word >>> 24)] as number)
  );
}
