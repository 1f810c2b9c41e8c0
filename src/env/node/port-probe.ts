/** macOS and Windows let a program listen on a loopback address while another has the same port on all addresses. */
import type { Net } from '../net.ts';

const TIMEOUT_MS = 250;
/** A connection to a free port from here on can get that port as its own, and so connect to itself. */
const FIRST_DYNAMIC_PORT = 49_152;

let isEnabled = false;

/** Only for commands. In a user's process, a mock of sockets could answer the probe. */
export function enablePortProbes(platform: NodeJS.Platform): void {
  isEnabled = platform !== 'linux';
}

/** Whether another program answers at this address. A trial bind of all addresses could open the firewall's dialog. */
export async function wouldHideListener(
  net: Pick<Net, 'connect'>,
  host: string,
  port: number,
): Promise<boolean> {
  const isLoopback = host === '127.0.0.1' || host === '::1';
  if (!isEnabled || !isLoopback || port === 0 || port >= FIRST_DYNAMIC_PORT) return false;
  try {
    (await net.connect({ host, port, timeoutMs: TIMEOUT_MS })).destroy();
    return true;
  } catch {
    // Listening reports any real problem with the port.
    return false;
  }
}
