import { ConfigError } from '../../../base/config-keys/config-error.ts';
import type { OptionNames } from '../../../base/unknown-options.ts';
import type { Env } from '../../../env/env.ts';
import { mistakeInSsl, type SslOptions } from '../../../security/tls/ssl-options.ts';
import { handshakeOf, loginOf, type ZooKeeperSecurity } from './security.ts';
import type { Auth, SessionEvent } from './session.ts';

export interface ZooKeeperClientOptions {
  /** `host:port,host:port/chroot`. */
  connectString: string;
  /** Requested session timeout; the server may adjust it. Default 30 s. */
  sessionTimeoutMs?: number;
  /** Timeout of `connect`. Default: the session timeout. */
  connectTimeoutMs?: number;
  /** Allows connecting to a read-only server (one without a quorum). Default false. */
  readOnly?: boolean;
  /** Credentials to add when the session starts. */
  auth?: readonly Auth[];
  /** Enables TLS. `true` trusts Node's CAs. */
  ssl?: boolean | SslOptions;
  /** Authenticates every connection with SASL DIGEST-MD5 before any other request is sent. */
  sasl?: { username: string; password: string };
  /**
   * Settings that `zooKeeperSecurity` loaded from key stores and a JAAS file. `ssl` and `sasl` take
   * precedence.
   */
  security?: ZooKeeperSecurity;
  /** Attaches to an existing session. */
  session?: { id: bigint; password: Buffer };
  /** Maximum response size. Default 64 MiB. */
  maxFrameBytes?: number;
  /** Called on every session state change, including the first `connected`. */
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

/** Throws a `TlsError` or a `ConfigError` for invalid settings. */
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
