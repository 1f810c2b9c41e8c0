import type { TlsSettings } from '../../../env/tls.ts';
import type { SchemeOptions } from '../../pipeline/auth-schemes.ts';

/**
 * TLS settings for client or quorum ports. `identity` and `trusted` are PEM, and override the stores in
 * `sslProperties`.
 */
export interface PortTlsConfig extends Omit<TlsSettings, 'nodeOptions'> {
  /** Whether connecting peers must present a certificate. Default `need`. */
  readonly clientAuth?: 'none' | 'want' | 'need' | undefined;
}

/** Passwords by user name. */
export type Passwords = Readonly<Record<string, string>>;

/**
 * Authentication and TLS settings; see docs/operations/zookeeper-security.md. Absent features are disabled.
 */
export interface SecurityConfig extends Omit<SchemeOptions, 'superDigest' | 'digestAlgorithm'> {
  /** A TLS-only client port; 0 picks a free one. If it is set, `clientPort` is disabled by default. */
  readonly secureClientPort?: number | undefined;
  readonly secureClientPortAddress?: string | undefined;
  /** client.portUnification: `clientPort` also accepts TLS. */
  readonly clientPortUnification?: boolean | undefined;
  /** TLS for the client ports. */
  readonly clientTls?: PortTlsConfig | undefined;
  /** TLS for the quorum and election ports, and for the AdminServer. */
  readonly quorumTls?: PortTlsConfig | undefined;
  /** The keys `ssl.*` and `ssl.quorum.*` of zoo.cfg. */
  readonly sslProperties?: ReadonlyMap<string, string> | undefined;
  /**
   * netty.server.outstandingHandshake.limit: a port refuses new clients while this many handshakes are in
   * progress.
   */
  readonly handshakeLimit?: number | undefined;

  /** SASL users, as an alternative to a JAAS file. Enables the `sasl` scheme. */
  readonly saslUsers?: Passwords | undefined;
  /** sasl.serverconfig: the section of the JAAS file; `Server` by default. */
  readonly saslSection?: string | undefined;
  /** superUser and superUser.N: SASL users with all permissions. */
  readonly saslSuperUsers?: readonly string[] | undefined;
  /** Overrides the password of the user `super`, if that user exists. */
  readonly saslSuperPassword?: string | undefined;
  readonly allowSaslFailedClients?: boolean | undefined;
  readonly sessionRequireClientSaslAuth?: boolean | undefined;
  readonly enforceAuthEnabled?: boolean | undefined;
  readonly enforceAuthSchemes?: readonly string[] | undefined;
  /**
   * A long random string from which session passwords are derived. It must be the same on all servers and
   * across restarts. Without it, Apache's predictable passwords are used, so an unauthenticated client can
   * take over a session and disconnect its owner.
   */
  readonly sessionSecret?: string | undefined;

  /** Whether connections between servers use and require TLS. */
  readonly sslQuorum?: boolean | undefined;
  /** portUnification: accepts both TLS and plaintext from other servers. */
  readonly quorumPortUnification?: boolean | undefined;
  /** Whether the quorum stores are reloaded when their files change. Default true. */
  readonly sslQuorumReloadCertFiles?: boolean | undefined;
  readonly quorumEnableSasl?: boolean | undefined;
  readonly quorumLearnerRequireSasl?: boolean | undefined;
  readonly quorumServerRequireSasl?: boolean | undefined;
  /** Sections of the JAAS file; `QuorumLearner` and `QuorumServer` by default. */
  readonly quorumLearnerSection?: string | undefined;
  readonly quorumServerSection?: string | undefined;
  /** Alternatives to those JAAS sections. */
  readonly quorumLogin?: { readonly username: string; readonly password: string } | undefined;
  readonly quorumUsers?: Passwords | undefined;

  readonly adminForceHttps?: boolean | undefined;
  readonly adminPortUnification?: boolean | undefined;
  readonly adminNeedClientAuth?: boolean | undefined;
}

export function hasClientTls(config: SecurityConfig): boolean {
  return config.secureClientPort !== undefined || config.clientPortUnification === true;
}

/** The schemes in which a client needs at least one identity. Empty if authentication is not enforced. */
export function enforcedSchemes(config: SecurityConfig): readonly string[] {
  if (config.sessionRequireClientSaslAuth === true) return ['sasl'];
  return config.enforceAuthEnabled === true ? (config.enforceAuthSchemes ?? []) : [];
}
