import { createHash, timingSafeEqual } from 'node:crypto';
import type { HttpRequest } from './http-server.ts';

/** Whether a request has `Authorization: Bearer TOKEN`. Compares in constant time. */
export function hasBearerToken({ headers }: Pick<HttpRequest, 'headers'>, token: string): boolean {
  const given = /^Bearer (.*)$/i.exec(headers.get('authorization') ?? '')?.[1] ?? '';
  return timingSafeEqual(digest(given), digest(token));
}

function digest(text: string): Buffer {
  return createHash('sha256').update(text).digest();
}
