import { ConfigError } from '../../../base/config-keys/config-error.ts';
import type { OptionNames } from '../../../base/unknown-options.ts';
import type { Env } from '../../../env/env.ts';
import { mistakeInSsl, type SslOptions } from '../../../security/tls/ssl-options.ts';
import { handshakeOf, loginOf, type ZooKeeperSecurity } from './security.ts';
import type { Auth, SessionEvent } from './session.ts';

export interface ZooKeeperClientOptions {
  /** `host:port,host:port/chroot`. */
  connectString: string;
  /** Asked of the server, which may change it. Default 30 s. */
  sessionTimeoutMs?: number;
  /** How long `connect` tries before it gives up. Default: the session timeout. */
  connectTimeoutMs?: number;
  /** Whether a server without a quorum, which only reads, will do. Default false. */
  readOnly?: boolean;
  /** Identities to begin with. */
  auth?: readonly Auth[];
  /** TLS: `true` believes the authorities of the system. */
  ssl?: boolean | SslOptions;
  /** Logs in by SASL DIGEST-MD5, on every connection before anything else is sent. */
  sasl?: { username: string; password: string };
  /** What `zooKeeperSecurity` has read from stores and a JAAS file. `ssl` and `sasl` win over it. */
  security?: ZooKeeperSecurity;
  /** Attaches to a session that exists already. */
  session?: { id: bigint; password: Buffer };
  /** The largest answer that is accepted. Default 64 MiB. */
  maxFrameBytes?: number;
  /** Hears of every change of the session's state, the first `connected` included. */
  onEvent?: (event: SessionEvent) => void;
}

export const CLIENT_OPTIONS: OptionNames<ZooKeeperClientOptions> = {
  connectString: true,
  sessionTimeoutMs: true,
  connectTimeoutMs: true,
  readOnly: true,
  auth: true,
  ssl: true,
  sasl: true,
  security: true,
  session: true,
  maxFrameBytes: true,
  onEvent: true,
};

/** Throws a `TlsError` or a `ConfigError` for what cannot be used. */
export function securityOf(
  env: Env,
  { ssl, sasl, security }: Pick<ZooKeeperClientOptions, 'ssl' | 'sasl' | 'security'>,
): ZooKeeperSecurity {
  const mistake = ssl ? mistakeInSsl(ssl) : undefined;
  if (mistake !== undefined) throw new ConfigError(mistake, 'ssl');
  const settings = typeof ssl === 'object' ? { nodeOptions: ssl } : {};
  const ofSsl = ssl ? handshakeOf(env, settings, 'host') : undefined;
  return {
    shakeHands: ssl === undefined ? security?.shakeHands : ofSsl,
    logIn: sasl ? loginOf(env, sasl) : security?.logIn,
  };
}
