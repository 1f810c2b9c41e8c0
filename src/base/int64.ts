import { MalformedError } from './malformed-error.ts';

const TWO_POW_32 = 0x1_0000_0000;
const MAX_SAFE = Number.MAX_SAFE_INTEGER;

/**
 * Any value of 64 bits that others choose, such as a timestamp: a number as far as numbers are exact (2^53), a bigint
 * beyond. A value has one of the two forms only, so that `===`, `<` and `>` tell right; sums are {@link addInt64}'s.
 */
export type Int64 = number | bigint;

/** The int64 that a whole number's lowest 64 bits are. */
export function toInt64(value: Int64): Int64 {
  const wrapped = BigInt.asIntN(64, BigInt(value));
  const number = Number(wrapped);
  return Number.isSafeInteger(number) ? number : wrapped;
}

/** The sum; beyond 2^63 it begins anew at the other end, as Java's does. */
export function addInt64(a: Int64, b: Int64): Int64 {
  if (typeof a === 'number' && typeof b === 'number') {
    const sum = a + b;
    if (sum <= MAX_SAFE && sum >= -MAX_SAFE) return sum;
  }
  return toInt64(BigInt(a) + BigInt(b));
}

/** The difference, as {@link addInt64}. */
export function subtractInt64(a: Int64, b: Int64): Int64 {
  if (typeof a === 'number' && typeof b === 'number') {
    const difference = a - b;
    if (difference <= MAX_SAFE && difference >= -MAX_SAFE) return difference;
  }
  return toInt64(BigInt(a) - BigInt(b));
}

/** The int64 at `at`. */
export function readInt64(buffer: Buffer, at: number): Int64 {
  const value = buffer.readInt32BE(at) * TWO_POW_32 + buffer.readUInt32BE(at + 4);
  return Number.isSafeInteger(value) ? value : buffer.readBigInt64BE(at);
}

/** Eight bytes in the machine's order, and as what the engine takes them without any arithmetic on bigints. */
const wide = new BigInt64Array(1);
const halves = new Int32Array(wide.buffer);
const HIGH = new Uint8Array(Uint16Array.of(1).buffer)[0] === 1 ? 1 : 0;

/** As `Buffer.readBigInt64BE`, which makes four bigints for one. */
export function readBigInt64(buffer: Buffer, at: number): bigint {
  halves[HIGH] = buffer.readInt32BE(at);
  halves[1 - HIGH] = buffer.readInt32BE(at + 4);
  return wide[0] ?? 0n;
}

/** As `Buffer.writeBigInt64BE`, with its errors. */
export function writeBigInt64(buffer: Buffer, at: number, value: bigint): void {
  if (typeof value !== 'bigint' || BigInt.asIntN(64, value) !== value) buffer.writeBigInt64BE(value, at);
  wide[0] = value;
  buffer.writeInt32BE(halves[HIGH] ?? 0, at);
  buffer.writeInt32BE(halves[1 - HIGH] ?? 0, at + 4);
}

/** The offset at `at`: no log gets as far as 2^53. Throws {@link MalformedError} for one that has. */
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
  buffer.writeInt32BE(Math.floor(value / TWO_POW_32), at);
  buffer.writeUInt32BE(value >>> 0, at + 4);
}
