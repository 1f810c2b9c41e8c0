import { isLoopback } from '../../../base/address.ts';
import { ConfigError } from '../../../base/config-keys/config-error.ts';
import type { Env } from '../../../env/env.ts';
import { isAddress } from '../../../env/handshake/host-check.ts';
import type { Connection } from '../../../env/net.ts';
import type { TlsConnectOptions, TlsSettings } from '../../../env/tls.ts';
import type { SaslClient, UserAndPassword } from '../../../security/sasl/common/exchange.ts';
import { digestLogin, ZOOKEEPER_CLIENT_PORT } from '../../../security/sasl/digest-md5.ts';
import { clientTlsContext } from '../../../security/tls/client-context.ts';
import { confirmedNameOf } from '../../../security/tls/reverse-lookup.ts';
import type { ServerAddress } from './connect-string.ts';

/** Performs the TLS handshake and returns the connection to use from then on. Rejects with a `TlsError`. */
export type Handshake = (
  connection: Connection,
  to: Pick<TlsConnectOptions, 'host' | 'timeoutMs' | 'reconnect'>,
) => Promise<Connection>;

/** How connections are secured. Holds only functions, so that printing it reveals no secret. */
export interface ZooKeeperSecurity {
  readonly shakeHands?: Handshake | undefined;
  /** Starts SASL authentication for one connection. */
  readonly logIn?: (() => SaslClient) | undefined;
}

export function handshakeOf(env: Env, settings: TlsSettings, verifies: 'host' | 'chain'): Handshake {
  const context = clientTlsContext(env, settings);
  return (connection, to) => context.connect(connection, { verifies, ...to });
}

/**
 * As in ZKTrustManager, the certificate must name the configured host or its IP address. For a configured IP
 * address, ZooKeeper 3.8.4 in Kafka 3.9 also accepts the name from a reverse DNS lookup (CVE-2026-24281).
 * Here, as in 3.9.5, that requires `looksUpNames`; a loopback address counts as `localhost` without a lookup.
 */
export function hostOrAddressHandshake(env: Env, settings: TlsSettings, looksUpNames: boolean): Handshake {
  const context = clientTlsContext(env, settings);
  const alternativeOf = async (host: string, address: string): Promise<string | undefined> => {
    if (!isAddress(host)) return address;
    const name = looksUpNames ? await confirmedNameOf(env.net, address) : undefined;
    return name ?? (isLoopback(host) ? 'localhost' : undefined);
  };
  return async (connection, to) => {
    const address = await alternativeOf(to.host, connection.remoteHost);
    return context.connect(connection, { verifies: 'host', address, ...to });
  };
}

export function loginOf(env: Env, { username, password }: UserAndPassword): ZooKeeperSecurity['logIn'] {
  if (typeof username !== 'string' || username === '' || typeof password !== 'string') {
    throw new ConfigError('sasl needs a username and a password, both as strings', 'sasl');
  }
  const login = digestLogin(env, ZOOKEEPER_CLIENT_PORT, { username, password });
  return () => login.start();
}

/** Connects and completes the TLS handshake, if any. The returned connection has not been started. */
export async function openConnection(
  env: Pick<Env, 'net'>,
  { host, port }: ServerAddress,
  timeoutMs: number,
  { shakeHands }: ZooKeeperSecurity,
): Promise<Connection> {
  const reconnect = (): Promise<Connection> => env.net.connect({ host, port, timeoutMs, isAnyAddress: true });
  const connection = await reconnect();
  return shakeHands === undefined ? connection : shakeHands(connection, { host, timeoutMs, reconnect });
}
