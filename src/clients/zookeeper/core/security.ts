import { ConfigError } from '../../../base/config-keys/config-error.ts';
import { isLoopback } from '../../../base/loopback.ts';
import type { Env } from '../../../env/env.ts';
import { isAddress } from '../../../env/handshake/host-check.ts';
import type { Connection } from '../../../env/net.ts';
import type { TlsConnectOptions, TlsSettings } from '../../../env/tls.ts';
import type { SaslClient, UserAndPassword } from '../../../security/sasl/common/exchange.ts';
import { digestLogin, ZOOKEEPER_CLIENT_PORT } from '../../../security/sasl/digest-md5.ts';
import { clientTlsContext } from '../../../security/tls/client-context.ts';
import { confirmedNameOf } from '../../../security/tls/reverse-lookup.ts';
import type { ServerAddress } from './connect-string.ts';

/** Gives the connection to use in the place of this one; rejects with a `TlsError`. */
export type Handshake = (
  connection: Connection,
  to: Pick<TlsConnectOptions, 'host' | 'timeoutMs' | 'reconnect'>,
) => Promise<Connection>;

/** How connections are secured. Functions alone, so that whoever prints one prints no secret. */
export interface ZooKeeperSecurity {
  readonly shakeHands?: Handshake | undefined;
  /** Begins the login of one connection. */
  readonly logIn?: (() => SaslClient) | undefined;
}

export function handshakeOf(env: Env, settings: TlsSettings, verifies: 'host' | 'chain'): Handshake {
  const context = clientTlsContext(env, settings);
  return (connection, to) => context.connect(connection, { verifies, ...to });
}

/**
 * As ZKTrustManager: the certificate names the configured host or its IP address. For a configured IP address, ZooKeeper 3.8.4
 * in Kafka 3.9 also accepts the name from a reverse DNS lookup (CVE-2026-24281). Here, as in 3.9.5, that needs `looksUpNames`;
 * a loopback address is `localhost` without a lookup.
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
    throw new ConfigError('sasl needs a username and a password, both as text', 'sasl');
  }
  const login = digestLogin(env, ZOOKEEPER_CLIENT_PORT, { username, password });
  return () => login.start();
}

/** A connection that has not been started, behind its handshake where there is one. */
export async function openConnection(
  env: Pick<Env, 'net'>,
  { host, port }: ServerAddress,
  timeoutMs: number,
  { shakeHands }: ZooKeeperSecurity,
): Promise<Connection> {
  const reconnect = (): Promise<Connection> => env.net.connect({ host, port, timeoutMs });
  const connection = await reconnect();
  return shakeHands === undefined ? connection : shakeHands(connection, { host, timeoutMs, reconnect });
}
