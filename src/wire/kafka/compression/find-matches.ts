/** The shortest match, which is also the number of bytes that are hashed. */
export const MIN_MATCH_BYTES = 4;
const MAX_DISTANCE = 0xffff;
/** LZ4 requires that a block ends with five literals, and that its last match starts 12 bytes before the end. */
export const LAST_LITERALS = 5;
export const LAST_MATCH_MARGIN = 12;
const MAX_HASH_BITS = 14;

/** The bytes from `literalsAt` to `matchAt` are literals. The next `length` bytes repeat those `distance` back. */
type MatchVisitor = (literalsAt: number, matchAt: number, distance: number, length: number) => void;

/** The last position of each hash. Calls are synchronous, so they share it. */
let sharedPositions: Int32Array | undefined;

/**
 * The greedy LZ77 search of the Snappy, LZ4 and zstd compressors in JavaScript. Visits the matches in order, and
 * returns the start of the literals after the last one.
 */
export function findMatches(bytes: Buffer, visit: MatchVisitor): number {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  const hashBits = Math.min(MAX_HASH_BITS, 32 - Math.clz32(bytes.length));
  sharedPositions ??= new Int32Array(1 << MAX_HASH_BITS);
  const positions = sharedPositions.fill(0, 0, 1 << hashBits);
  const matchLimit = bytes.length - LAST_LITERALS;
  let literalsAt = 0;
  for (let at = 1; at + LAST_MATCH_MARGIN <= bytes.length; ) {
    const word = view.getInt32(at, true);
    const hash = Math.imul(word, 0x9e37_79b1) >>> (32 - hashBits);
    const earlier = positions[hash] as number;
    const distance = at - earlier;
    positions[hash] = at;
    if (distance > MAX_DISTANCE || view.getInt32(earlier, true) !== word) {
      // The steps grow without a match, so that incompressible data takes little time.
      at += 1 + ((at - literalsAt) >> 6);
      continue;
    }
    let end = at + MIN_MATCH_BYTES;
    while (end < matchLimit && bytes[end] === bytes[end - distance]) end++;
    while (at > literalsAt && at > distance && bytes[at - 1] === bytes[at - 1 - distance]) at--;
    visit(literalsAt, at, distance, end - at);
    at = end;
    literalsAt = end;
  }
  return literalsAt;
}
