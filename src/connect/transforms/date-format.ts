/** Validates and parses the patterns of `base/date-format.ts`. Times are in UTC unless the text has a zone. */
import {
  isNumeric,
  MONTHS,
  PATTERN_LETTERS,
  type Token,
  tokensOf,
  WEEKDAYS,
  ZONE_LETTERS,
} from '../../base/date-format.ts';
import { dateOf } from '../converters/values.ts';
import type { ConfigProblem } from '../core/config.ts';
import { DataError } from '../core/errors.ts';

/** Hours from UTC. Names that Java resolves differently from version to version, such as IST, are left out. */
const ZONE_HOURS: Readonly<Record<string, number>> = {
  Z: 0,
  UTC: 0,
  GMT: 0,
  WET: 0,
  WEST: 1,
  BST: 1,
  CET: 1,
  CEST: 2,
  EET: 2,
  EEST: 3,
  HKT: 8,
  SGT: 8,
  JST: 9,
  KST: 9,
  AEST: 10,
  AEDT: 11,
  NZST: 12,
  NZDT: 13,
  EDT: -4,
  EST: -5,
  CDT: -5,
  CST: -6,
  MDT: -6,
  MST: -7,
  PDT: -7,
  PST: -8,
  AKDT: -8,
  AKST: -9,
  HST: -10,
};

export function patternProblems(key: string, pattern: string): ConfigProblem[] {
  const unknown = tokensOf(pattern).find(({ letter }) => letter !== '' && !PATTERN_LETTERS.includes(letter));
  if (unknown === undefined) return [];
  const message = `The date pattern cannot contain ${unknown.letter}. Use the letters ${PATTERN_LETTERS.join(' ')}, and enclose other text in single quotes.`;
  return [{ key, message }];
}

/** Valid patterns whose result, here as in Java, is rarely what their author means. */
export function patternWarnings(key: string, pattern: string): ConfigProblem[] {
  const tokens = tokensOf(pattern);
  const has = (letter: string): boolean => tokens.some((token) => token.letter === letter);
  const warnings: string[] = [];
  if (tokens.some(({ letter, text }) => letter === 'S' && text.length > 3))
    warnings.push(
      'S is a number of milliseconds, not a fraction: .123456 is read as 123 seconds, and 123 ms are written as .000123. Use SSS, with text that has three digits',
    );
  if (has('Y') && !has('w'))
    warnings.push(
      'Y is the year of the week: late December is written with the next year, and the month and day are ignored when reading. Use y',
    );
  if (has('D') && has('M')) warnings.push('D is the day of the year. Use d for the day of the month');
  return warnings.map((warning) => ({ key, message: `In the date pattern ${pattern}, ${warning}` }));
}

function sourceOf(token: Token, next: Token | undefined): string {
  const { letter, text } = token;
  if (isNumeric(token)) return next && isNumeric(next) ? `\\d{${text.length}}` : '\\d{1,9}';
  if (letter === '') return text.replace(/[^\w\s]/g, '\\$&');
  if (ZONE_LETTERS.includes(letter))
    return `(?:UTC|GMT)?[+-]\\d\\d(?::?\\d\\d)?|${Object.keys(ZONE_HOURS).join('|')}`;
  const names = letter === 'M' ? MONTHS : WEEKDAYS;
  return letter === 'a' ? 'AM|PM' : [...names, ...names.map((name) => name.slice(0, 3))].join('|');
}

function offsetMinutesOf(zone: string): number {
  const [, sign, hours, minutes = 0] = /([+-])(\d\d):?(\d\d)?/.exec(zone) ?? [];
  if (sign === undefined) return 60 * (ZONE_HOURS[zone.toUpperCase()] ?? 0);
  return (sign === '-' ? -1 : 1) * (60 * Number(hours) + Number(minutes));
}

/** The values that were read, by pattern letter and in the order of the pattern. */
type Parts = Record<string, number>;

function dayOf(parts: Parts): Date {
  const { y = 1970, Y, M = 1, w, D, d, E = 0 } = parts;
  const isAfter = (one: string, other: string): boolean =>
    Object.keys(parts).indexOf(one) > Object.keys(parts).indexOf(other);
  const date = new Date(0);
  const weekYear = Y !== undefined && isAfter('Y', 'y') ? Y : undefined;
  if (weekYear !== undefined || (w !== undefined && (d ?? D) === undefined)) {
    date.setUTCFullYear(weekYear ?? y, 0, 1);
    date.setUTCDate(1 - date.getUTCDay() + 7 * ((w ?? 1) - 1) + E);
  } else if (D !== undefined && isAfter('D', 'd')) date.setUTCFullYear(y, 0, D);
  else date.setUTCFullYear(y, M - 1, d ?? 1);
  return date;
}

/** An hour above 12 already is in the afternoon. Java's SimpleDateFormat adds 12 more hours for PM. */
function hourOf({ H, k, K, h = K ?? 0, a = 0 }: Parts): number {
  return H ?? (k === 24 ? 0 : k) ?? (h > 12 ? h : (h % 12) + a);
}

/**
 * As in Java, spaces before a field and text after the pattern are ignored, and a two-digit year lies at most 20 years after
 * `currentYear`.
 */
export function dateParser(
  pattern: string,
  currentYear: number,
  warn: (text: string) => void,
): (text: string) => number {
  const tokens = tokensOf(pattern);
  const groups = tokens.map(
    (token, at) => `${token.letter === '' ? '' : '[ \\t]*'}(${sourceOf(token, tokens[at + 1])})`,
  );
  const expression = new RegExp(`^${groups.join('')}`, 'i');
  return (text) => {
    const match = expression.exec(text);
    if (match === null) throw new DataError(`The string does not match the date pattern ${pattern}`);
    const parts: Parts = {};
    for (const [at, token] of tokens.entries()) {
      const { letter } = token;
      const found = (match[at + 1] ?? '').toLowerCase();
      const isFound = (name: string): boolean => name.toLowerCase().startsWith(found);
      if ((letter === 'y' || letter === 'Y') && token.text.length <= 2 && found.length === 2)
        parts[letter] = currentYear + 20 - ((currentYear + 20 - Number(found)) % 100);
      else if (isNumeric(token)) parts[letter] = Number(found);
      else if (letter === 'M') parts.M = MONTHS.findIndex(isFound) + 1;
      else if (letter === 'E') parts.E = WEEKDAYS.findIndex(isFound);
      else if (letter === 'a') parts.a = found === 'pm' ? 12 : 0;
      else if (ZONE_LETTERS.includes(letter)) parts.zone = offsetMinutesOf(found);
      if (letter === 'S' && found.length !== 3 && parts.S !== 0)
        warn(
          `A fraction of a second does not have three digits. The date pattern ${pattern} reads it as a number of milliseconds: .5 as 5 ms, and .123456 as 123 seconds`,
        );
    }
    const { m = 0, s = 0, S = 0, zone = 0 } = parts;
    return dateOf(dayOf(parts).setUTCHours(hourOf(parts), m - zone, s, S)).getTime();
  };
}
