import { ConfigError } from '../../base/config-keys/config-error.ts';
import type { Env } from '../../env/env.ts';
import type { Connection } from '../../env/net.ts';
import { type TlsSettings, tlsContext } from '../../env/tls.ts';
import { digestLogin, ZOOKEEPER_CLIENT_PORT } from '../../security/sasl/digest-md5.ts';
import type { SaslClient, UserAndPassword } from '../../security/sasl/exchange.ts';
import type { ServerAddress } from './connect-string.ts';

/** Gives the connection to use in the place of this one; rejects with a `TlsError`. */
export type Handshake = (
  connection: Connection,
  to: { host: string; timeoutMs: number },
) => Promise<Connection>;

/** How connections are secured. Functions alone, so that whoever prints one prints no secret. */
export interface ZooKeeperSecurity {
  readonly shakeHands?: Handshake | undefined;
  /** Begins the login of one connection. */
  readonly logIn?: (() => SaslClient) | undefined;
}

export function handshakeOf(env: Env, settings: TlsSettings, verifies: 'host' | 'chain'): Handshake {
  const context = tlsContext(env, settings);
  return (connection, to) => context.connect(connection, { verifies, ...to });
}

/**
 * As ZKTrustManager 3.8, which Kafka 3.9 uses: the certificate names the configured host, or the address that it resolved to.
 * Departs in making no reverse DNS lookup, whose result the owner of the address chooses.
 */
export function hostOrAddressHandshake(env: Env, settings: TlsSettings): Handshake {
  const context = tlsContext(env, settings);
  return (connection, to) =>
    context.connect(connection, { verifies: 'host', address: connection.remoteHost, ...to });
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
  const connection = await env.net.connect({ host, port, timeoutMs });
  return shakeHands === undefined ? connection : shakeHands(connection, { host, timeoutMs });
}
