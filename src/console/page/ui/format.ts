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

const UNITS = ['B', 'KiB', 'MiB', 'GiB', 'TiB', 'PiB'];

export function bytes(value: number | null | undefined): string {
  if (value === null || value === undefined) return NONE;
  const power = Math.min(UNITS.length - 1, Math.floor(Math.log2(Math.max(1, value)) / 10));
  return `${count(value / 1024 ** power)} ${UNITS[power]}`;
}

/**
 * Formats a timestamp in the browser's time zone, as `2024-01-31 23:59:59.123`. An out-of-range value is
 * shown as a number.
 */
export function time(ms: number | null | undefined): string {
  if (ms === null || ms === undefined || ms < 0) return NONE;
  const local = new Date(ms - new Date(ms).getTimezoneOffset() * 60_000);
  return Number.isNaN(local.getTime()) ? `${ms}` : local.toISOString().replace('T', ' ').replace('Z', '');
}
