/** A zxid, session id or other int64 as Java prints it: `0x` and its two's complement in hexadecimal. */
export function hex(value: bigint | number): string {
  return `0x${BigInt.asUintN(64, BigInt(value)).toString(16)}`;
}

/** Parses two hex digits per byte, ignoring whitespace. Returns undefined for invalid text. */
export function bytesOfHex(text: string): Uint8Array | undefined {
  const digits = text.replace(/\s/g, '');
  if (digits.length % 2 === 1 || /[^0-9a-f]/i.test(digits)) return undefined;
  return new Uint8Array(digits.length / 2).map((_, at) =>
    Number.parseInt(digits.slice(2 * at, 2 * at + 2), 16),
  );
}
