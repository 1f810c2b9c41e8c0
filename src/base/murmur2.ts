/** MurmurHash2 (32 bit) with the seed that Kafka's producers use to choose a partition by key. */
export function murmur2(bytes: Uint8Array): number {
  const multiplier = 0x5bd1_e995;
  const { length } = bytes;
  let hash = 0x9747_b28c ^ length;
  let at = 0;
  for (; at + 4 <= length; at += 4) {
    let word =
      (bytes[at] ?? 0) |
      ((bytes[at + 1] ?? 0) << 8) |
      ((bytes[at + 2] ?? 0) << 16) |
      ((bytes[at + 3] ?? 0) << 24);
    word = Math.imul(word, multiplier);
    word = Math.imul(word ^ (word >>> 24), multiplier);
    hash = Math.imul(hash, multiplier) ^ word;
  }
  if (at < length) {
    for (let shift = 0; at < length; at++, shift += 8) hash ^= (bytes[at] ?? 0) << shift;
    hash = Math.imul(hash, multiplier);
  }
  hash = Math.imul(hash ^ (hash >>> 13), multiplier);
  return hash ^ (hash >>> 15);
}

/** Clears the sign bit, before the hash is taken modulo the partition count. */
export function positive(hash: number): number {
  return hash & 0x7fff_ffff;
}
