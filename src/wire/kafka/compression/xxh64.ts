const PRIME_1 = 0x9e37_79b1_85eb_ca87n;
const PRIME_2 = 0xc2b2_ae3d_27d4_eb4fn;
const PRIME_3 = 0x1656_67b1_9e37_79f9n;
const PRIME_4 = 0x85eb_ca77_c2b2_ae63n;
const PRIME_5 = 0x27d4_eb2f_1656_67c5n;
const STRIPE_BYTES = 32;
const BUFFER_BYTES = 32 * STRIPE_BYTES;
const IS_BIG_ENDIAN = new Uint8Array(Uint16Array.of(1).buffer)[0] === 0;

/** XXH64 with the seed 0, for input that arrives in chunks. Its low 32 bits are the checksum of zstd frames. */
export class Xxh64 {
  private readonly lanes = BigUint64Array.of(PRIME_1 + PRIME_2, PRIME_2, 0n, -PRIME_1);
  private readonly words = new BigUint64Array(BUFFER_BYTES / 8);
  private readonly buffer = Buffer.from(this.words.buffer);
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
      hash = rotate(hash ^ round(0n, buffer.readBigUInt64LE(at)), 27n) * PRIME_1 + PRIME_4;
    for (; at + 4 <= end; at += 4)
      hash = rotate(hash ^ (BigInt(buffer.readUInt32LE(at)) * PRIME_1), 23n) * PRIME_2 + PRIME_3;
    for (; at < end; at++) hash = rotate(hash ^ (BigInt(buffer.readUInt8(at)) * PRIME_5), 11n) * PRIME_1;
    hash = xorShift(xorShift(hash, 33n) * PRIME_2, 29n) * PRIME_3;
    return Number(BigInt.asUintN(32, xorShift(hash, 32n)));
  }

  private hashStripes(end: number): void {
    const { lanes, words } = this;
    if (IS_BIG_ENDIAN) this.buffer.subarray(0, end).swap64();
    for (let at = 0; at < end / 8; at++) lanes[at & 3] = round(lanes[at & 3] as bigint, words[at] as bigint);
  }

  private mergedLanes(): bigint {
    const [first = 0n, second = 0n, third = 0n, fourth = 0n] = this.lanes;
    const sum = rotate(first, 1n) + rotate(second, 7n) + rotate(third, 12n) + rotate(fourth, 18n);
    return this.lanes.reduce((hash, lane) => (hash ^ round(0n, lane)) * PRIME_1 + PRIME_4, sum);
  }
}

/** With typed arrays, constant shifts and `asUintN`, V8 computes this without allocating BigInts. */
function round(lane: bigint, word: bigint): bigint {
  const sum = BigInt.asUintN(64, lane + word * PRIME_2);
  return BigInt.asUintN(64, ((sum << 31n) | (sum >> 33n)) * PRIME_1);
}

function rotate(value: bigint, bits: bigint): bigint {
  return BigInt.asUintN(64, value << bits) | (BigInt.asUintN(64, value) >> (64n - bits));
}

function xorShift(value: bigint, bits: bigint): bigint {
  return value ^ (BigInt.asUintN(64, value) >> bits);
}
