import { lookup } from 'node:dns/promises';

/** Whether a host name or address resolves. */
export async function isKnownHost(host: string): Promise<boolean> {
  try {
    await lookup(host);
    return true;
  } catch {
    return false;
  }
}
