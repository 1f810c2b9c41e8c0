import { millisecondsOf } from './duration.ts';

const YEAR_FIRST = /^(\d{4})-(\d\d)-(\d\d)(?:$|[T ])/;
const MONTH_FIRST = /^(\d\d?)\/(\d\d?)\/(\d{4})(?:$|,? )/;
/** Such as 202601311200, which has as many digits as the milliseconds of 1976. */
const COMPACT_DATE = /^20\d\d(?:0[1-9]|1[0-2])[0-3]\d[0-2]\d[0-5]\d$/;

/**
 * Parses a time to epoch milliseconds: a date such as `2026-01-31T12:00:00Z`, an epoch time from seconds to
 * nanoseconds, `now`, `-30m` or `30 min ago`. Throws a RangeError that names `what` for other text, including
 * `01/02/2026` and `20260131`, whose meaning would be a guess.
 */
export function timestampOf(text: string, what: string, nowMs: number): number {
  if (text === 'now') return nowMs;
  const ago = /^-(\d.*[a-z])$/.exec(text)?.[1] ?? /^(.+) ago$/.exec(text)?.[1];
  if (ago !== undefined) return Math.max(0, Math.floor(nowMs - millisecondsOf(ago, what)));
  const timestampMs = /^\d+$/.test(text) ? epochMs(text) : dateMs(text);
  if (timestampMs >= 0) return timestampMs;
  throw new RangeError(
    `${what} is '${text}', which is not a time: use a date such as 2026-01-31T12:00:00Z, ` +
      'epoch seconds or milliseconds, or a duration before now such as -30m',
  );
}

/** The number of digits gives the unit, as in rpk. Returns NaN if it does not. */
function epochMs(digits: string): number {
  const { length } = digits;
  if (Number(digits) === 0) return 0;
  if (length === 9 || length === 10) return Number(digits) * 1000;
  const isMsOrFiner = (length >= 11 && length <= 13) || length === 16 || length === 19;
  return isMsOrFiner && !COMPACT_DATE.test(digits) ? Number(digits.slice(0, 13)) : Number.NaN;
}

/** `Date.parse` alone finds a date in almost any text with a digit, and reads February 31 as March 3. */
function dateMs(text: string): number {
  const [year = 0, month = 0, day] = numericDate(text);
  const isDate = new Date(Date.UTC(year, month - 1, day)).getUTCDate() === day;
  return isDate ? Date.parse(text) : Number.NaN;
}

/** The year, month and day, or nothing. The month may come first if it cannot be mistaken for the day. */
function numericDate(text: string): number[] {
  const [, month = 0, day = 0, year] = (MONTH_FIRST.exec(text) ?? []).map(Number);
  if (year !== undefined && month <= 12 && (day > 12 || day === month)) return [year, month, day];
  return (YEAR_FIRST.exec(text) ?? []).slice(1).map(Number);
}
