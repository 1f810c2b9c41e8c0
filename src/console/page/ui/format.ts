/** For what is not known. */
export const NONE = '–';

/** Both languages write numbers alike, and the first `Intl.NumberFormat` of a page takes a tenth of its time to load. */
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

/** In the browser's zone, as `2024-01-31 23:59:59.123`; what is no date stays a number. */
export function time(ms: number | null | undefined): string {
  if (ms === null || ms === undefined || ms < 0) return NONE;
  const local = new Date(ms - new Date(ms).getTimezoneOffset() * 60_000);
  return Number.isNaN(local.getTime()) ? `${ms}` : local.toISOString().replace('T', ' ').replace('Z', '');
}
