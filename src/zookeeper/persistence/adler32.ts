const MODULUS = 65_521;
const BLOCK_BYTES = 64;
/** From this length, reading words through a DataView is faster. */
const LONG_BYTES = 512;

/** Adler-32 (RFC 1950) of `bytes`; `start` continues a checksum. Unsigned. */
export function adler32(bytes: Uint8Array, start = 1): number {
  let at = bytes.length < LONG_BYTES ? 0 : bytes.length - (bytes.length % BLOCK_BYTES);
  const sum = at === 0 ? start : ofBlocks(new DataView(bytes.buffer, bytes.byteOffset), at, start);
  let low = sum & 0xffff;
  let high = sum >>> 16;
  for (; at < bytes.length; at++) {
    low += bytes[at] as number;
    high += low;
  }
  return (((high % MODULUS) << 16) | (low % MODULUS)) >>> 0;
}

/** Sums the even and the odd bytes of each word two at a time, in halves of 16 bits, which one block cannot overflow. */
function ofBlocks(view: DataView, length: number, start: number): number {
  let low = start & 0xffff;
  let high = start >>> 16;
  for (let at = 0; at < length; ) {
    let even = 0;
    let odd = 0;
    let before = 0;
    for (const end = at + BLOCK_BYTES; at < end; at += 4) {
      const word = view.getInt32(at, true);
      before = (before + even + odd) | 0;
      even = (even + (word & 0xff_00ff)) | 0;
      odd = (odd + ((word >>> 8) & 0xff_00ff)) | 0;
    }
    // Each byte counts four times for every later word, plus four to one times depending on its position in
    // its word.
    const inWords = 4 * (even & 0xffff) + 3 * (odd & 0xffff) + 2 * (even >>> 16) + (odd >>> 16);
    high = (high + BLOCK_BYTES * low + 4 * ((before & 0xffff) + (before >>> 16)) + inWords) % MODULUS;
    low = (low + ((even + odd) & 0xffff) + ((even + odd) >>> 16)) % MODULUS;
  }
  return (high << 16) | low;
}
