const PRIME_1 = 0x9e37_79b1_85eb_ca87n;
const PRIME_2 = 0xc2b2_ae3d_27d4_eb4fn;
const PRIME_3 = 0x1656_67b1_9e37_79f9n;
const PRIME_4 = 0x85eb_ca77_c2b2_ae63n;
const PRIME_5 = 0x27d4_eb2f_1656_67c5n;
const STRIPE_BYTES = 32;
const BUFFER_BYTES = 32 * STRIPE_BYTES;
const [LOW_1, HIGH_1] = halvesOf(PRIME_1);
const [LOW_2, HIGH_2] = halvesOf(PRIME_2);

/** XXH64 with the seed 0, for input that arrives in chunks. Its low 32 bits are the checksum of zstd frames. */
export class Xxh64 {
  private readonly lanes = Uint32Array.from([PRIME_1 + PRIME_2, PRIME_2, 0n, -PRIME_1].flatMap(halvesOf));
  private readonly view = new DataView(new ArrayBuffer(BUFFER_BYTES));
  private readonly buffer = Buffer.from(this.view.buffer);
  private length = 0;

  update(bytes: Buffer): void {
    for (let at = 0; at < bytes.length; ) {
      const count = bytes.copy(this.buffer, this.length % BUFFER_BYTES, at);
      at += count;
      this.length += count;
      if (this.length % BUFFER_BYTES === 0) this.hashStripes(BUFFER_BYTES);
    }
  }

  /** Call once, after the last chunk. */
  low32(): number {
    const { buffer, length } = this;
    const end = length % BUFFER_BYTES;
    let at = end - (end % STRIPE_BYTES);
    this.hashStripes(at);
    let hash = (length < STRIPE_BYTES ? PRIME_5 : this.mergedLanes()) + BigInt(length);
    for (; at + 8 <= end; at += 8)
      hash = rotate(hash ^ mix(buffer.readBigUInt64LE(at)), 27n) * PRIME_1 + PRIME_4;
    for (; at + 4 <= end; at += 4)
      hash = rotate(hash ^ (BigInt(buffer.readUInt32LE(at)) * PRIME_1), 23n) * PRIME_2 + PRIME_3;
    for (; at < end; at++) hash = rotate(hash ^ (BigInt(buffer.readUInt8(at)) * PRIME_5), 11n) * PRIME_1;
    hash = xorShift(xorShift(hash, 33n) * PRIME_2, 29n) * PRIME_3;
    return Number(BigInt.asUintN(32, xorShift(hash, 32n)));
  }

  /** Computes in 32-bit halves, because BigInts are many times slower wherever the runtime allocates them. */
  private hashStripes(end: number): void {
    const { lanes, view } = this;
    for (let at = 0; at < end; at += 8) {
      const lane = (at % STRIPE_BYTES) >> 2;
      const word = view.getInt32(at, true);
      const sum = (lanes[lane] ?? 0) + (Math.imul(word, LOW_2) >>> 0);
      const carried = (lanes[lane + 1] ?? 0) + Math.floor(sum / 2 ** 32);
      const high = (carried + highOfProduct(word, view.getInt32(at + 4, true), LOW_2, HIGH_2)) | 0;
      const rotated = (sum << 31) | (high >>> 1);
      lanes[lane] = Math.imul(rotated, LOW_1);
      lanes[lane + 1] = highOfProduct(rotated, (high << 31) | (sum >>> 1), LOW_1, HIGH_1);
    }
  }

  private mergedLanes(): bigint {
    const lanes = [0, 2, 4, 6].map(
      (at) => BigInt(this.lanes[at] ?? 0) | (BigInt(this.lanes[at + 1] ?? 0) << 32n),
    );
    const [first = 0n, second = 0n, third = 0n, fourth = 0n] = lanes;
    const sum = rotate(first, 1n) + rotate(second, 7n) + rotate(third, 12n) + rotate(fourth, 18n);
    return lanes.reduce((hash, lane) => (hash ^ mix(lane)) * PRIME_1 + PRIME_4, sum);
  }
}

function halvesOf(value: bigint): [low: number, high: number] {
  return [Number(BigInt.asIntN(32, value)), Number(BigInt.asIntN(32, value >> 32n))];
}

/** The high half of a 64-bit product. The float's error is far below 2^31, so the rounded carry is exact. */
function highOfProduct(low: number, high: number, otherLow: number, otherHigh: number): number {
  const carry = ((low >>> 0) * (otherLow >>> 0) - (Math.imul(low, otherLow) >>> 0)) / 2 ** 32;
  return (((carry + 0.5) | 0) + Math.imul(low, otherHigh) + Math.imul(high, otherLow)) | 0;
}

function mix(word: bigint): bigint {
  return rotate(word * PRIME_2, 31n) * PRIME_1;
}

function rotate(value: bigint, bits: bigint): bigint {
  return BigInt.asUintN(64, value << bits) | (BigInt.asUintN(64, value) >> (64n - bits));
}

function xorShift(value: bigint, bits: bigint): bigint {
  return value ^ (BigInt.asUintN(64, value) >> bits);
}
