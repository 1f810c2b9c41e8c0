import { isError } from '../../../base/realm.ts';
import type { Env } from '../../../env/env.ts';
import { type Connection, LookupTimeoutError } from '../../../env/net.ts';
import { TlsError } from '../../../env/tls.ts';
import { refusalOfTls } from './authentication-error.ts';
import type { BrokerSecurity } from './broker-security.ts';
import { NetworkError, OtherProtocolError } from './network-error.ts';

/**
 * Connects and completes the TLS handshake, if any. The connection is not started yet. Rejects with a
 * {@link NetworkError}.
 */
export async function openSocket(
  env: Env,
  to: { readonly host: string; readonly port: number; readonly timeoutMs: number },
  tls: BrokerSecurity['tls'],
  signal?: AbortSignal,
): Promise<Connection> {
  const { host, port, timeoutMs } = to;
  const address = { host, port };
  // An old address is the last resort: another broker may have it by now, and no handshake would reveal that.
  const options = { lookupWaitMs: 0.75 * timeoutMs, ...to };
  let connection: Connection;
  try {
    connection = await env.net.connect(options);
  } catch (cause) {
    if (cause instanceof LookupTimeoutError)
      throw new NetworkError('unreachable', cause.message, { cause, address });
    const why = isError(cause) && 'code' in cause ? cause.code : cause;
    throw new NetworkError('unreachable', `cannot connect to ${host}:${port}: ${why}`, { cause, address });
  }
  if (tls === undefined) return connection;
  const giveUp = () => connection.destroy();
  signal?.addEventListener('abort', giveUp);
  if (signal?.aborted === true) giveUp();
  try {
    const reconnect = async (): Promise<Connection> => {
      connection = await env.net.connect(options);
      if (signal?.aborted === true) giveUp();
      return connection;
    };
    return await tls.context.connect(connection, { host, timeoutMs, verifies: tls.verifies, reconnect });
  } catch (cause) {
    if (!(cause instanceof TlsError)) throw cause;
    const text = `cannot connect to ${host}:${port}: ${cause.message}; this port may not use TLS (ssl, security.protocol)`;
    throw (
      refusalOfTls(`${host}:${port}`, cause) ??
      new OtherProtocolError('unreachable', text, { cause, address })
    );
  } finally {
    signal?.removeEventListener('abort', giveUp);
  }
}
