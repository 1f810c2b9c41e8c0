import { javaDoubleText } from '../../base/java-double.ts';

import { JsonNumber } from './exact-json.ts';

/** Above PostgreSQL's largest declared precision of 1,000. Longer numbers are slow to convert. */
export const MAX_DIGITS = 10_000;
const MAX_BYTES = Math.ceil(MAX_DIGITS / Math.log10(256)) + 1;
/** Beyond this scale an exponent replaces the leading zeros, so that a few bytes cannot become a long text. */
const MAX_PLAIN_SCALE = 100;

export interface Decimal {
  readonly unscaled: bigint;
  readonly scale: number;
}

/** Formats a big-endian two's complement integer, divided by 10^scale. */
export function decimalText(bytes: Buffer, scale: number): string {
  const unscaled = BigInt.asIntN(8 * bytes.length, BigInt(`0x0${bytes.toString('hex')}`));
  if (bytes.length > MAX_BYTES && BigInt.asIntN(8 * MAX_BYTES, unscaled) !== unscaled)
    throw new Error(`a decimal has more than ${MAX_DIGITS} digits`);
  if (scale === 0) return String(unscaled);
  const digits = String(unscaled < 0n ? -unscaled : unscaled);
  if (scale < 0 || scale - digits.length > MAX_PLAIN_SCALE) return `${unscaled}e${-scale}`;
  const padded = digits.padStart(scale + 1, '0');
  return `${unscaled < 0n ? '-' : ''}${padded.slice(0, -scale)}.${padded.slice(-scale)}`;
}

/** Accepts text, a bigint, or a number below 2^53, which stands for its shortest text. */
export function parseDecimal(value: unknown): Decimal | undefined {
  const isExact =
    typeof value === 'string' ||
    typeof value === 'bigint' ||
    (typeof value === 'number' && Math.abs(value) <= Number.MAX_SAFE_INTEGER);
  const text = value instanceof JsonNumber ? value.text : isExact ? String(value) : '';
  const [, whole, fraction = '', exponent = 0] =
    /^([+-]?\d+)(?:\.(\d+))?(?:e([+-]?\d{1,9}))?$/i.exec(text) ?? [];
  if (whole === undefined) return undefined;
  if (whole.length + fraction.length > MAX_DIGITS + 2) throw new Error(`has more than ${MAX_DIGITS} digits`);
  return { unscaled: BigInt(whole + fraction), scale: fraction.length - Number(exponent) };
}

/** Returns the unscaled value at `scale`. Throws instead of rounding. */
export function toUnscaled(decimal: Decimal, precision: number, scale: number): bigint {
  if (decimal.unscaled === 0n) return 0n;
  const shift = scale - decimal.scale;
  const digits = String(decimal.unscaled).replace('-', '').length + shift;
  const maxDigits = Math.min(precision, MAX_DIGITS);
  if (digits > maxDigits)
    throw new Error(`has more than ${maxDigits - scale} digits before the decimal point`);
  if (shift >= 0) return decimal.unscaled * 10n ** BigInt(shift);
  if (digits <= 0 || decimal.unscaled % 10n ** BigInt(-shift) !== 0n)
    throw new Error(`has more than ${scale} decimal places: round it first`);
  return decimal.unscaled / 10n ** BigInt(-shift);
}

/** Big-endian, in `size` bytes or else as few as possible. */
export function twosComplement(value: bigint, size?: number): Buffer {
  const length = size ?? ((value < 0n ? ~value : value).toString(2).length >> 3) + 1;
  return Buffer.from(
    BigInt.asUintN(8 * length, value)
      .toString(16)
      .padStart(2 * length, '0'),
    'hex',
  );
}

/** The shortest number that is the same 32-bit float: 0.1 instead of 0.10000000149011612. */
export function shortestFloat(value: number): number {
  if (value === 0) return value;
  // Java prints at least two digits: 1.4E-45, not 1.0E-45.
  for (let digits = 2; digits < 10; digits++) {
    const short = Number(value.toPrecision(digits));
    if (Math.fround(short) === value) return short;
  }
  return value;
}

/** Formats a 32-bit float like Java's `Float.toString`. */
export const javaFloatText = (value: number): string => javaDoubleText(shortestFloat(value));
