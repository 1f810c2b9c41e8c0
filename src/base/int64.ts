import { readInt32, writeInt32 } from './big-endian.ts';
import { MalformedError } from './malformed-error.ts';

const TWO_POW_32 = 0x1_0000_0000;
const MAX_SAFE = Number.MAX_SAFE_INTEGER;

/**
 * An arbitrary 64-bit integer, such as a client's timestamp: a number if it is a safe integer (below 2^53),
 * otherwise a bigint. Each value has only one form, so `===`, `<` and `>` work. Use {@link addInt64} for
 * sums.
 */
export type Int64 = number | bigint;

/** Truncates an integer to its lowest 64 bits, as a signed value. */
export function toInt64(value: Int64): Int64 {
  const wrapped = BigInt.asIntN(64, BigInt(value));
  const number = Number(wrapped);
  return Number.isSafeInteger(number) ? number : wrapped;
}

/** Adds two values. Wraps around on overflow, like Java's `long`. */
export function addInt64(a: Int64, b: Int64): Int64 {
  if (typeof a === 'number' && typeof b === 'number') {
    const sum = a + b;
    if (sum <= MAX_SAFE && sum >= -MAX_SAFE) return sum;
  }
  return toInt64(BigInt(a) + BigInt(b));
}

/** Subtracts two values. Wraps around like {@link addInt64}. */
export function subtractInt64(a: Int64, b: Int64): Int64 {
  if (typeof a === 'number' && typeof b === 'number') {
    const difference = a - b;
    if (difference <= MAX_SAFE && difference >= -MAX_SAFE) return difference;
  }
  return toInt64(BigInt(a) - BigInt(b));
}

export function readInt64(buffer: Buffer, at: number): Int64 {
  const high = readInt32(buffer, at);
  const low = readInt32(buffer, at + 4);
  // The product is a floating-point number, which V8 allocates anew for every field that it is stored in.
  if (high === low >> 31) return low;
  const value = high * TWO_POW_32 + (low >>> 0);
  return Number.isSafeInteger(value) ? value : buffer.readBigInt64BE(at);
}

/** Two views of the same eight bytes in native byte order, for converting without bigint arithmetic. */
const wide = new BigInt64Array(1);
const halves = new Int32Array(wide.buffer);
const HIGH = new Uint8Array(Uint16Array.of(1).buffer)[0] === 1 ? 1 : 0;

/** Like `Buffer.readBigInt64BE`, but allocates one bigint instead of four. */
export function readBigInt64(buffer: Buffer, at: number): bigint {
  halves[HIGH] = readInt32(buffer, at);
  halves[1 - HIGH] = readInt32(buffer, at + 4);
  return wide[0] ?? 0n;
}

/** Like `Buffer.writeBigInt64BE`, and throws the same errors. */
export function writeBigInt64(buffer: Buffer, at: number, value: bigint): void {
  if (typeof value !== 'bigint' || BigInt.asIntN(64, value) !== value) buffer.writeBigInt64BE(value, at);
  wide[0] = value;
  writeInt32(buffer, at, halves[HIGH] ?? 0);
  writeInt32(buffer, at + 4, halves[1 - HIGH] ?? 0);
}

/** Reads a log offset. No log reaches 2^53, so a larger value throws {@link MalformedError}. */
export function readOffset(buffer: Buffer, at: number): number {
  const value = readInt64(buffer, at);
  if (typeof value === 'bigint') throw new MalformedError(`offset ${value} at ${at} is beyond 2^53`);
  return value;
}

export function writeInt64(buffer: Buffer, at: number, value: Int64): void {
  if (typeof value === 'bigint') {
    buffer.writeBigInt64BE(value, at);
    return;
  }
  writeInt32(buffer, at, Math.floor(value / TWO_POW_32));
  writeInt32(buffer, at + 4, value | 0);
}
