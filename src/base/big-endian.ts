/**
 * Buffer's integer methods as functions, for code that runs per batch or record. Node 20 does not inline the methods,
 * which makes them four times slower. They are called only for invalid arguments, to throw their errors.
 */

export function readInt8(buffer: Buffer, at: number): number {
  const byte = buffer[at];
  return byte === undefined ? buffer.readInt8(at) : (byte << 24) >> 24;
}

export function readInt16(buffer: Buffer, at: number): number {
  const first = buffer[at];
  const last = buffer[at + 1];
  if (first === undefined || last === undefined) return buffer.readInt16BE(at);
  return ((first << 24) >> 16) | last;
}

export function readInt32(buffer: Buffer, at: number): number {
  const first = buffer[at];
  const last = buffer[at + 3];
  if (first === undefined || last === undefined) return buffer.readInt32BE(at);
  return (first << 24) | ((buffer[at + 1] as number) << 16) | ((buffer[at + 2] as number) << 8) | last;
}

export function writeInt16(buffer: Buffer, at: number, value: number): void {
  if ((value << 16) >> 16 !== value || at < 0 || at + 2 > buffer.length) buffer.writeInt16BE(value, at);
  buffer[at] = value >> 8;
  buffer[at + 1] = value;
}

export function writeInt32(buffer: Buffer, at: number, value: number): void {
  if ((value | 0) !== value || at < 0 || at + 4 > buffer.length) buffer.writeInt32BE(value, at);
  buffer[at] = value >> 24;
  buffer[at + 1] = value >> 16;
  buffer[at + 2] = value >> 8;
  buffer[at + 3] = value;
}
