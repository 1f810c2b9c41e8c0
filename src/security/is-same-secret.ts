import { createHash, timingSafeEqual } from 'node:crypto';

const digest = (secret: string | Buffer): Buffer => createHash('sha256').update(secret).digest();

/** Compares in constant time, revealing neither where the secrets differ nor whether their lengths match. */
export function isSameSecret(given: string | Buffer, expected: string | Buffer): boolean {
  return timingSafeEqual(digest(given), digest(expected));
}
