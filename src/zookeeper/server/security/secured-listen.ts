import { RefusalLog } from '../../../base/refusal-log.ts';
import type { Env } from '../../../env/env.ts';
import type { Net } from '../../../env/net.ts';
import { TlsError } from '../../../env/tls.ts';
import { type Opening, PortPreAuthLimiter } from './port-pre-auth-limiter.ts';

/** Of one port that few have business at. */
const MAX_WAITING = 256;

/** Whether a connection was no more than closed, as by those who probe a port: no reason for a warning. */
export function isPlainClose(error: unknown): boolean {
  return error instanceof TlsError && error.kind === 'closed';
}

/** Listening whose owner gets only the connections that `open` gives, which closes those that it rejects. */
export function securedListen(env: Env, what: string, open: Opening): Net['listen'] {
  const refusals = new RefusalLog(env);
  return async (where, accept) => {
    const lobby = new PortPreAuthLimiter(env, MAX_WAITING);
    const listener = await env.net.listen(where, (socket) => {
      void lobby.hold(socket, open).then(accept, (error: unknown) => {
        if (isPlainClose(error)) return;
        refusals.warn(`refusing a connection to ${what}`, {
          remote: `${socket.remoteHost}:${socket.remotePort}`,
          reason: error instanceof Error ? error.message : String(error),
        });
      });
    });
    const close = (): Promise<void> => {
      lobby.clear();
      return listener.close();
    };
    return { host: listener.host, port: listener.port, close };
  };
}
