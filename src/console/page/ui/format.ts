import { texts } from '../common/language.ts';

/** Placeholder for an unknown value. */
export const NONE = '–';

/**
 * Avoids `Intl.NumberFormat`, whose first use costs a tenth of the page's load time. Both languages format
 * numbers alike.
 */
export function count(value: number | null | undefined): string {
  if (value === null || value === undefined) return NONE;
  if (Math.abs(value) < 10) return `${Number(value.toFixed(1))}`;
  return value.toFixed(0).replace(/\B(?=(?:\d{3})+$)/g, ',');
}

const BYTE_UNITS = ['B', 'KiB', 'MiB', 'GiB', 'TiB', 'PiB'];

export function bytes(value: number | null | undefined): string {
  if (value === null || value === undefined) return NONE;
  const power = Math.min(BYTE_UNITS.length - 1, Math.floor(Math.log2(Math.max(1, value)) / 10));
  return `${count(value / 1024 ** power)} ${BYTE_UNITS[power]}`;
}

const t = texts({
  days: [(n: string) => `${n} ${n === '1' ? 'day' : 'days'}`, (n: string) => `${n} 天`],
  hours: [(n: string) => `${n} h`, (n: string) => `${n} 小时`],
  minutes: [(n: string) => `${n} min`, (n: string) => `${n} 分钟`],
  seconds: [(n: string) => `${n} s`, (n: string) => `${n} 秒`],
  milliseconds: [(n: string) => `${n} ms`, (n: string) => `${n} 毫秒`],
});

const TIME_UNITS = [
  ['days', 86_400_000],
  ['hours', 3_600_000],
  ['minutes', 60_000],
  ['seconds', 1000],
  ['milliseconds', 1],
] as const;

/** Formats a duration exactly, as `7 days` or `1 h 30 min`. */
export function duration(ms: number): string {
  const parts = TIME_UNITS.flatMap(([unit, size], at) => {
    const amount = Math.floor((ms % (TIME_UNITS[at - 1]?.[1] ?? Infinity)) / size);
    return amount === 0 ? [] : [t[unit](count(amount))];
  });
  return parts.join(' ') || t.milliseconds('0');
}

/** Formats the age of a value in its largest unit, as `12 s` or `3 min`. */
export function age(ms: number): string {
  const size = Math.max(1000, TIME_UNITS.find(([, each]) => each <= ms)?.[1] ?? 0);
  return duration(Math.max(1, Math.floor(ms / size)) * size);
}

/** The browser's time zone at that time, as `UTC`, `UTC-8` or `UTC+5:30`. */
export function zone(ms: number): string {
  const ahead = -Math.round(new Date(ms).getTimezoneOffset());
  const [hours, minutes] = [Math.floor(Math.abs(ahead) / 60), Math.abs(ahead) % 60];
  if (ahead === 0) return 'UTC';
  return `UTC${ahead < 0 ? '-' : '+'}${hours}${minutes === 0 ? '' : `:${`${minutes}`.padStart(2, '0')}`}`;
}

/**
 * Formats a timestamp in the browser's time zone, as `2024-01-31 23:59:59.123 UTC+1`. An out-of-range value is
 * shown as a number.
 */
export function time(ms: number | null | undefined): string {
  if (ms === null || ms === undefined || ms < 0) return NONE;
  const local = new Date(ms - new Date(ms).getTimezoneOffset() * 60_000);
  return Number.isNaN(local.getTime())
    ? `${ms}`
    : local
        .toISOString()
        .replace('T', ' ')
        .replace('Z', ` ${zone(ms)}`);
}
