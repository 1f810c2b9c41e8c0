/**
 * Reads a header value as a big-endian integer, if it has 4 or 8 bytes and the first is 0, which rules out text.
 * Java frameworks write offsets, partitions and timestamps this way.
 */
export function headerInteger(value: Uint8Array): bigint | undefined {
  if (value[0] !== 0 || (value.length !== 4 && value.length !== 8)) return undefined;
  return value.reduce((sum, byte) => sum * 256n + BigInt(byte), 0n);
}
