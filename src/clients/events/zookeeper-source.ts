import { addressOf } from '../../base/address.ts';
import type { Env } from '../../env/env.ts';
import { EVENTS_MARKER, encodeCursor } from '../../events/transfer.ts';
import type { ZooKeeperSecurity } from '../zookeeper/core/security.ts';
import { fourLetterWord } from '../zookeeper/four-letter-word.ts';
import { type EventSource, type ReadFailure, UNSUPPORTED } from './event-source.ts';

const SRVR = Buffer.from('srvr');
/** A server without a quorum does not report its version. */
const APACHE_VERSION = /^Zookeeper version: (?!.*streamkeeper)/;
/** A server that receives the word before the marker responds with its status, like one without events. */
const ATTEMPTS = 2;

/** Requests events with `srvr`, the only word that every server accepts, even without a quorum. */
export function zooKeeperSource(
  env: Env,
  { host, port }: { readonly host: string; readonly port: number },
  security: ZooKeeperSecurity | undefined,
  timeoutMs: number,
): EventSource {
  const send = async (bytes: Buffer): Promise<string | ReadFailure> => {
    let failure: ReadFailure = { status: 'unreachable', error: 'no response' };
    const refused = ({ message }: Error): void => {
      failure = { status: 'refused', error: `TLS handshake failed: ${message}` };
    };
    return (await fourLetterWord(env, host, port, bytes, security, refused, timeoutMs)) ?? failure;
  };
  const address = addressOf({ host, port });
  return {
    key: `zookeeper ${address}`,
    kind: 'zookeeper',
    id: null,
    address,
    async request(cursor) {
      if (cursor === null) {
        // Apache closes the socket without reading the cursor, and the reset can discard its response.
        const status = await send(SRVR);
        if (typeof status !== 'string') return status;
        if (APACHE_VERSION.test(status)) return UNSUPPORTED;
      }
      const request = Buffer.concat([SRVR, Buffer.of(EVENTS_MARKER), encodeCursor(cursor)]);
      for (let attempt = 0; attempt < ATTEMPTS; attempt++) {
        const response = await send(request);
        if (typeof response !== 'string' || response.startsWith('{')) return response;
      }
      return UNSUPPORTED;
    },
  };
}
