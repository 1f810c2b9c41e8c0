/** The lines of `zkServer.sh status`, which scripts match. */
import { fourLetterWord } from '../../clients/zookeeper/four-letter-word.ts';
import type { Env } from '../../env/env.ts';

/** Both lines, for a server on localhost without TLS. */
export async function localStatus(env: Env, port: number): Promise<string> {
  const response = await fourLetterWord(env, 'localhost', port, 'srvr');
  return `${clientPortLine(port, 'localhost', false)}\n${modeLine(srvrField(response, 'Mode'))}`;
}

export function clientPortLine(port: number, address: string, isSecure: boolean): string {
  return `Client port found: ${port}. Client address: ${address}. Client SSL: ${isSecure}.`;
}

export function modeLine(mode: string | null): string {
  return mode === null ? 'Error contacting service. It is probably not running.' : `Mode: ${mode}`;
}

/** A field of the response to `srvr`. */
export function srvrField(response: string | undefined, name: string): string | null {
  return response?.match(new RegExp(`^${name}: (.*)$`, 'm'))?.[1] ?? null;
}
