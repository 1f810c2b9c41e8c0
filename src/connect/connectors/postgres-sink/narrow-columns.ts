import type { Schema } from '../../core/record.ts';
import { type ColumnType, parameterOf, sqlType } from './values.ts';

export interface SizedType extends ColumnType {
  /** PostgreSQL's type modifier (length, precision and scale), or -1. */
  readonly modifier: number;
}

/** Why a column cannot hold a value exactly. */
export interface Misfit {
  /** Whether PostgreSQL would round or truncate the value. Otherwise it refuses the value. */
  readonly isRounded: boolean;
  /** A type that holds both the value and the existing rows, if the record's schema shows one. */
  readonly wider: string | undefined;
}

type Check = (text: string, column: SizedType, fieldType: string | undefined) => Misfit | undefined;

const among = (fieldType: string | undefined, ...types: string[]): string | undefined =>
  types.find((type) => type === fieldType);

/** The significant digits, and the positions of the first and last: 120.5 has 3 before the point and 1 after it. */
export function digitsOf(text: string): { digits: string; before: number; after: number } | undefined {
  const [, whole = '', fraction = '', exponent = '0'] =
    /^[+-]?(\d*)(?:\.(\d*))?(?:e([+-]?\d+))?$/i.exec(text) ?? [];
  const digits = whole + fraction;
  const first = digits.search(/[1-9]/);
  if (first < 0) return undefined;
  let end = digits.length;
  while (digits[end - 1] === '0') end--;
  const point = whole.length + Number(exponent);
  return { digits: digits.slice(first, end), before: point - first, after: end - point };
}

function integer(bits: number, ...types: string[]): Check {
  const limit = 2n ** BigInt(bits - 1);
  return (text, _, fieldType) => {
    const wider = among(fieldType, ...types, 'numeric', 'real', 'double precision');
    if (wider === undefined || (/^-?\d+$/.test(text) && BigInt(text) < limit && BigInt(text) >= -limit))
      return undefined;
    // A float cannot hold every existing integer.
    return { isRounded: false, wider: types.includes(wider) ? wider : 'numeric' };
  };
}

/** Enough digits to identify each double. */
const MAX_FLOAT_DIGITS = 17;

/** `exactDigits` is the number of decimal digits that the type always preserves. */
function float(exactDigits: number): Check {
  return (text, { type }, fieldType) => {
    if (fieldType === 'real' || !Number.isFinite(Number(text))) return undefined;
    const stored = type === 'float4' ? Math.fround(Number(text)) : Number(text);
    if (fieldType === 'double precision')
      return stored === Number(text) ? undefined : { isRounded: true, wider: fieldType };
    const { digits = '' } = digitsOf(text) ?? {};
    if (digits.length <= exactDigits || String(stored) === text) return undefined;
    // Such a text was printed from the stored float.
    if (digits.length <= MAX_FLOAT_DIGITS && digitsOf(stored.toPrecision(digits.length))?.digits === digits)
      return undefined;
    return { isRounded: true, wider: among(fieldType, 'numeric', 'integer', 'bigint') && 'numeric' };
  };
}

const numeric: Check = (text, { modifier }) => {
  const digits = digitsOf(text);
  if (digits === undefined) return undefined;
  // After a header of 4, the precision is in the high half and the signed scale in the low 11 bits.
  const scale = ((modifier - 4) << 21) >> 21;
  if (digits.before > ((modifier - 4) >> 16) - scale) return { isRounded: false, wider: 'numeric' };
  return digits.after > scale ? { isRounded: true, wider: 'numeric' } : undefined;
};

const money: Check = (text, { currency }) =>
  currency && (digitsOf(text)?.after ?? 0) > currency.digits
    ? { isRounded: true, wider: undefined }
    : undefined;

const date: Check = (text, _, fieldType) =>
  /\d[T ](?=\d\d?:)[0:.]*[1-9]/.test(text)
    ? { isRounded: true, wider: among(fieldType, 'timestamp', 'timestamptz') }
    : undefined;

const seconds: Check = (text, { type, modifier }) => {
  // The high half of an interval's modifier has its fields.
  const precision = modifier & 0xffff;
  if (precision >= 6) return undefined;
  const fraction = /\.(\d{0,5}[1-9])/.exec(text)?.[1] ?? '';
  return fraction.length > precision ? { isRounded: true, wider: type } : undefined;
};

const characters: Check = (text, { modifier }) => {
  const length = modifier - 4;
  if (text.length <= length) return undefined;
  // A character has one or two code units.
  return text.length > 2 * length || [...text].length > length
    ? { isRounded: false, wider: 'text' }
    : undefined;
};

const CHECKS = new Map<string, Check>([
  ['int2', integer(16, 'integer', 'bigint')],
  ['int4', integer(32, 'bigint')],
  ['int8', integer(64)],
  ['float4', float(6)],
  ['float8', float(15)],
  ['numeric', numeric],
  ['money', money],
  ['date', date],
  ['varchar', characters],
  ['bpchar', characters],
  ...['time', 'timetz', 'timestamp', 'timestamptz', 'interval'].map((type) => [type, seconds] as const),
]);

/** These types have no limit without a modifier. */
const UNLIMITED = new Set([numeric, seconds, characters]);

/** Returns undefined if the value fits, or is not of the column's kind, which PostgreSQL reports. */
export function misfitOf(value: unknown, schema: Schema | undefined, column: SizedType): Misfit | undefined {
  const check = CHECKS.get(column.type);
  if (check === undefined || value === null || value === undefined) return undefined;
  if (column.modifier < 0 && UNLIMITED.has(check)) return undefined;
  if (column.isArray) {
    if (!Array.isArray(value)) return undefined;
    for (const item of value) {
      const isArray = Array.isArray(item);
      const misfit = misfitOf(item, schema?.items, { ...column, isArray });
      if (misfit !== undefined)
        return isArray ? misfit : { ...misfit, wider: misfit.wider && `${misfit.wider}[]` };
    }
    return undefined;
  }
  const fieldType = schema && sqlType(schema);
  const misfit = check(
    parameterOf(value, schema, { type: column.type, isArray: false }) ?? '',
    column,
    fieldType,
  );
  return misfit && schema === undefined ? { ...misfit, wider: undefined } : misfit;
}
