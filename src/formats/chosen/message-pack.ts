import { isUtf8 } from 'node:buffer';
import { isUint8Array } from 'node:util/types';
import { decode, decodeTimestampToTimeSpec, EXT_TIMESTAMP } from '@msgpack/msgpack';
import { shortestFloat } from '../common/decimals.ts';
import { MAX_VALUES } from '../common/record-formats.ts';

const MAX_DEPTH = 100;
const [FLOAT32, FLOAT64] = [0xca, 0xcb];
/** For the type bytes from 0xc4 to 0xdf: the size of the length field, and of what follows regardless of the length. */
const LENGTH_BYTES = [1, 2, 4, 1, 2, 4, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 1, 2, 4, 2, 4, 2, 4];
const FIXED_BYTES = [0, 0, 0, 1, 1, 1, 4, 8, 1, 2, 4, 8, 1, 2, 4, 8, 2, 3, 5, 9, 17, 0, 0, 0, 0, 0, 0, 0];
/** Keeps an object from reordering keys that are integers. */
const KEY_PREFIX = 'k';

/** Returns the number of values directly inside the one at `at`, and the offset after its own bytes. */
function headAt(bytes: Buffer, at: number): { children: number; end: number } {
  const type = bytes[at] ?? 0;
  const lengthBytes = LENGTH_BYTES[type - 0xc4] ?? 0;
  const start = at + 1 + lengthBytes + (FIXED_BYTES[type - 0xc4] ?? 0);
  if (start > bytes.length) throw new Error('it ends inside a value');
  let length = lengthBytes > 0 ? bytes.readUIntBE(at + 1, lengthBytes) : 0;
  if (type >= 0x80 && type < 0xc0) length = type & (type < 0xa0 ? 0x0f : 0x1f);
  if (type >> 4 === 0x8 || type === 0xde || type === 0xdf) return { children: 2 * length, end: start };
  if (type >> 4 === 0x9 || type === 0xdc || type === 0xdd) return { children: length, end: start };
  const end = start + length;
  if (end > bytes.length) throw new Error('it ends inside a value');
  const isString = type >> 5 === 0b101 || (type >= 0xd9 && type <= 0xdb);
  if (isString && !isUtf8(bytes.subarray(start, end))) throw new Error('a string is not valid UTF-8');
  return { children: 0, end };
}

/**
 * Checks the limits first, because the library allocates every array at its declared length. It also cannot tell
 * the two sizes of floats apart, so each 32-bit float is replaced with the double of its shortest decimal.
 */
function prepared(bytes: Buffer): Buffer {
  const pieces: Buffer[] = [];
  const unread = [1];
  let [at, copied, values] = [0, 0, 1];
  for (let left = unread.pop(); left !== undefined; left = unread.pop()) {
    if (left === 0) continue;
    const { children, end } = headAt(bytes, at);
    values += children;
    if (values > MAX_VALUES) throw new Error(`it has more than ${MAX_VALUES} values`);
    if (unread.length > MAX_DEPTH) throw new Error(`it is nested more than ${MAX_DEPTH} levels deep`);
    unread.push(left - 1, children);
    if (bytes[at] === FLOAT32) {
      const double = Buffer.allocUnsafe(9).fill(FLOAT64);
      double.writeDoubleBE(shortestFloat(bytes.readFloatBE(at + 1)), 1);
      pieces.push(bytes.subarray(copied, at), double);
      copied = end;
    }
    at = end;
  }
  if (at < bytes.length) throw new Error(`${bytes.length - at} bytes are left after its end`);
  return Buffer.concat([...pieces, bytes.subarray(copied)]);
}

function extension(data: Uint8Array, type: number): unknown {
  if (type !== EXT_TIMESTAMP) return { [`${KEY_PREFIX}extension`]: type, [`${KEY_PREFIX}data`]: data };
  const { sec, nsec } = decodeTimestampToTimeSpec(data);
  if (nsec >= 1e9) throw new Error(`a timestamp has ${nsec} nanoseconds`);
  const fraction = `${nsec}`.padStart(9, '0').replace(/(?:000){1,2}$/, '');
  return new Date(1000 * sec).toISOString().replace('.000', `.${fraction}`);
}

function mapKey(key: unknown): string {
  if (isUint8Array(key)) return KEY_PREFIX + Buffer.from(key).toString('base64');
  if (typeof key === 'object' && key !== null)
    throw new Error('a map key is an array, a map or an extension');
  return KEY_PREFIX + String(key);
}

function jsonOf(value: unknown): string {
  if (typeof value === 'bigint') return `${value}`;
  if (typeof value === 'number' && !Number.isFinite(value)) return `"${value}"`;
  if (typeof value !== 'object' || value === null) return JSON.stringify(value);
  if (isUint8Array(value)) return `"${Buffer.from(value).toString('base64')}"`;
  if (Array.isArray(value)) return `[${value.map(jsonOf).join()}]`;
  const members = Object.entries(value).map(
    ([key, member]) => `${JSON.stringify(key.slice(KEY_PREFIX.length))}:${jsonOf(member)}`,
  );
  return `{${members.join()}}`;
}

/** 64-bit integers stay exact, binary data becomes Base64, and timestamps become ISO 8601. */
export function messagePackJson(bytes: Buffer): string {
  const extensionCodec = { tryToEncode: () => null, decode: extension };
  return jsonOf(decode(prepared(bytes), { useBigInt64: true, mapKeyConverter: mapKey, extensionCodec }));
}
