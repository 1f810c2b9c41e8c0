import type { TlsSettings } from '../../../env/tls.ts';
import type { SchemeOptions } from '../../pipeline/auth-schemes.ts';

/** TLS of one kind of port. A program gives `identity` and `trusted` as PEM; they win over the stores in `sslProperties`. */
export interface PortTlsConfig extends Omit<TlsSettings, 'nodeOptions'> {
  /** Whether who connects has to show a certificate; `need` by default. */
  readonly clientAuth?: 'none' | 'want' | 'need' | undefined;
}

/** Passwords by the names of their users. */
export type Passwords = Readonly<Record<string, string>>;

/** Who is let in, and how: see docs/operations/zookeeper-security.md. Whatever is absent is off. */
export interface SecurityConfig extends Omit<SchemeOptions, 'superDigest' | 'digestAlgorithm'> {
  /** A port for TLS alone; 0 takes a free one. With it there is no `clientPort` unless one is given. */
  readonly secureClientPort?: number | undefined;
  readonly secureClientPortAddress?: string | undefined;
  /** client.portUnification: `clientPort` speaks TLS too. */
  readonly clientPortUnification?: boolean | undefined;
  /** Of the ports for clients. */
  readonly clientTls?: PortTlsConfig | undefined;
  /** Of the ports between servers, and of the AdminServer. */
  readonly quorumTls?: PortTlsConfig | undefined;
  /** The keys `ssl.*` and `ssl.quorum.*` of zoo.cfg. */
  readonly sslProperties?: ReadonlyMap<string, string> | undefined;
  /** netty.server.outstandingHandshake.limit: with so many under way at a port, further clients are refused. */
  readonly handshakeLimit?: number | undefined;

  /** Who may log in by SASL, in the place of a JAAS file. Brings the scheme `sasl`. */
  readonly saslUsers?: Passwords | undefined;
  /** sasl.serverconfig: the section of the JAAS file; `Server` by default. */
  readonly saslSection?: string | undefined;
  /** superUser and superUser.N: who may do everything. */
  readonly saslSuperUsers?: readonly string[] | undefined;
  /** Replaces the password of the user `super`, where there is one. */
  readonly saslSuperPassword?: string | undefined;
  readonly allowSaslFailedClients?: boolean | undefined;
  readonly sessionRequireClientSaslAuth?: boolean | undefined;
  readonly enforceAuthEnabled?: boolean | undefined;
  readonly enforceAuthSchemes?: readonly string[] | undefined;
  /**
   * A long random text from which the passwords of sessions are made, the same on all servers and at each start. Without it they
   * are Apache's, which anybody can compute: a session is taken over before any login, and its owner cut off.
   */
  readonly sessionSecret?: string | undefined;

  /** Whether other servers are spoken to by TLS, and have to speak it. */
  readonly sslQuorum?: boolean | undefined;
  /** portUnification: other servers may speak TLS or not. */
  readonly quorumPortUnification?: boolean | undefined;
  readonly sslQuorumReloadCertFiles?: boolean | undefined;
  readonly quorumEnableSasl?: boolean | undefined;
  readonly quorumLearnerRequireSasl?: boolean | undefined;
  readonly quorumServerRequireSasl?: boolean | undefined;
  /** Sections of the JAAS file; `QuorumLearner` and `QuorumServer` by default. */
  readonly quorumLearnerSection?: string | undefined;
  readonly quorumServerSection?: string | undefined;
  /** In the place of those sections. */
  readonly quorumLogin?: { readonly username: string; readonly password: string } | undefined;
  readonly quorumUsers?: Passwords | undefined;

  readonly adminForceHttps?: boolean | undefined;
  readonly adminPortUnification?: boolean | undefined;
  readonly adminNeedClientAuth?: boolean | undefined;
}

export function hasClientTls(config: SecurityConfig): boolean {
  return config.secureClientPort !== undefined || config.clientPortUnification === true;
}

/** A client needs an identity of one of these schemes; none where nothing is enforced. */
export function enforcedSchemes(config: SecurityConfig): readonly string[] {
  if (config.sessionRequireClientSaslAuth === true) return ['sasl'];
  return config.enforceAuthEnabled === true ? (config.enforceAuthSchemes ?? []) : [];
}
