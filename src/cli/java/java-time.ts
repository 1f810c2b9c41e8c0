import { isoDurationMs } from '../../base/duration.ts';
import { JavaError } from './java-error.ts';

/**
 * Parses a duration such as `P3DT4H5M6.5S` to milliseconds, like `Duration.parse`. Throws {@link JavaError}.
 */
export function parseDurationMs(text: string): number {
  const durationMs = isoDurationMs(text);
  if (durationMs !== undefined) return durationMs;
  throw new JavaError('java.time.format.DateTimeParseException', 'Text cannot be parsed to a Duration');
}

/**
 * Parses a time such as `2026-11-28T15:00:00.000` to epoch milliseconds, like `Utils.getDateTime`. The
 * default zone is UTC. Throws {@link JavaError}.
 */
export function parseDateTimeMs(text: string): number {
  const [, second] = text.split('T');
  if (second === undefined) {
    throw new JavaError(
      'java.text.ParseException',
      'The timestamp has no time of day: write YYYY-MM-DDTHH:mm:ss.SSS',
    );
  }
  const zoned = /[+\-Z]/.test(second) ? text : `${text}Z`;
  const pattern =
    /^(\d+)-(\d{1,2})-(\d{1,2})T(\d{1,2}):(\d{1,2}):(\d{1,2})\.(\d{1,3})(Z|([+-])(\d\d):?(\d\d)?)/;
  const match = pattern.exec(zoned);
  const [, year, month, day, hour, minute, secondOfMinute, millisecond, , sign, hours, minutes] = match ?? [];
  const fields = [year, month, day, hour, minute, secondOfMinute, millisecond].map(Number);
  const [y = 0, mo = 0, d = 0, h = 0, mi = 0, s = 0, ms = 0] = fields;
  const atMs = Date.UTC(y, mo - 1, d, h, mi, s, ms);
  const is = new Date(atMs);
  const isReal = is.getUTCMonth() === mo - 1 && is.getUTCDate() === d && h < 24 && mi < 60 && s < 60;
  if (match === null || !isReal) {
    throw new JavaError('java.text.ParseException', `Unparseable date: "${zoned}"`);
  }
  const offsetMinutes = Number(hours ?? 0) * 60 + Number(minutes ?? 0);
  return atMs - (sign === '-' ? -1 : 1) * offsetMinutes * 60_000;
}
