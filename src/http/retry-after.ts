import type { IncomingResponse } from '../env/http.ts';

/** The wait that the header `Retry-After` asks for, or 0. */
export function retryAfterMs({ headers }: IncomingResponse, nowMs: number): number {
  const header = headers.get('retry-after') ?? '0';
  // An HTTP date is in GMT, but its asctime form does not say so, and would be read in the machine's time zone.
  const date = /:\d\d \d{4}$/.test(header) ? `${header} GMT` : header;
  return Math.max(0, /^\d+$/.test(header) ? Number(header) * 1000 : Date.parse(date) - nowMs) || 0;
}
