import type { Connection, TlsVersion } from './net.ts';

/** Who one is: a private key that is not encrypted, and its certificate followed by those that sign it. All PEM. */
export interface TlsIdentity {
  readonly key: string;
  readonly chain: readonly string[];
}

export interface TlsSettings {
  readonly identity?: TlsIdentity | undefined;
  /** Certificates (PEM) that are believed, be they roots or not, as in a trust store of Java. Absent: those of the system. Empty: none. */
  readonly trusted?: readonly string[] | undefined;
  /** Where `trusted` comes from, such as a setting and its file. Errors about a peer's certificate name it. */
  readonly trustStore?: string | undefined;
  /** Without any: 1.2 and 1.3. Older ones are passed over, as by JDK 17. */
  readonly versions?: readonly TlsVersion[] | undefined;
  /** By the names of IANA, which are Java's, the most wanted first. Without any: those of the system. */
  readonly ciphers?: readonly string[] | undefined;
  /**
   * Options of Node's `tls.connect`, for clients whose users write those. They win over the settings above, and the server's
   * certificate is judged by Node's rules and by them (`rejectUnauthorized`, `checkServerIdentity`), whatever `verifies` says.
   */
  readonly nodeOptions?: object | undefined;
}

export interface TlsAcceptOptions {
  /** A certificate that is shown has to be good, also where it is only wanted. */
  readonly clientAuth: 'none' | 'want' | 'need';
  /** For the whole handshake, from now on. */
  readonly timeoutMs: number;
  /** Who begins with anything but a handshake gets a connection without TLS, with none of its bytes missing. */
  readonly allowsPlain?: boolean | undefined;
  /** Awaited between the first byte of a handshake and the work on it, so that a server can spread that over its turns. */
  readonly turn?: (() => Promise<void>) | undefined;
}

export interface TlsConnectOptions {
  /** The name or address by which the server was asked for; a name is told to it (SNI). */
  readonly host: string;
  /** What of the server's certificate has to hold: that it is believed and names `host`, that it is believed, or nothing. */
  readonly verifies: 'host' | 'chain' | 'nothing';
  /** Another address of the server, an IP address or a name, that the certificate may name instead of `host`. */
  readonly address?: string | undefined;
  /** Opens another connection to the same server, for contexts that need trial connections. */
  readonly reconnect?: (() => Promise<Connection>) | undefined;
  readonly timeoutMs: number;
}

export interface TlsProbe {
  readonly connection: Connection;
  /** The names (DER) of the CAs whose certificates the server has requested. */
  readonly authorities: readonly Buffer[];
}

/**
 * Settings made ready for many handshakes. Each takes a connection that has not been started and gives the one to use in its
 * place, or rejects with a {@link TlsError}, having closed it. Destroying the first gives up a handshake under way.
 */
export interface TlsContext {
  accept(connection: Connection, options: TlsAcceptOptions): Promise<Connection>;
  connect(connection: Connection, options: TlsConnectOptions): Promise<Connection>;
  /** As `connect`, and reads the server's certificate request. The connection is slower than one of `connect`. */
  probe?(connection: Connection, options: TlsConnectOptions): Promise<TlsProbe>;
}

export interface Tls {
  /** Throws a {@link TlsError} of kind `settings` for what cannot be used. */
  context(settings: TlsSettings): TlsContext;
}

/**
 * - `settings`: a key, certificate, version or cipher of this side cannot be used
 * - `certificate`: this side does not take the other's certificate, or misses it
 * - `refused`: the other side has said no, by an alert
 * - `mismatch`: no version or cipher is common, or the other side speaks no TLS
 * - `closed`, `timeout`: nothing is known but that; another try may succeed
 */
export type TlsErrorKind = 'settings' | 'certificate' | 'refused' | 'mismatch' | 'closed' | 'timeout';

/** Also what `close` is told where the other side's no comes after the handshake, as it does to a client of TLS 1.3. */
export class TlsError extends Error {
  override name = 'TlsError';
  readonly kind: TlsErrorKind;

  constructor(kind: TlsErrorKind, message: string, options?: ErrorOptions) {
    super(message, options);
    this.kind = kind;
  }
}

/** Environments of users may have no TLS. */
export function tlsContext(env: { readonly tls?: Tls }, settings: TlsSettings): TlsContext {
  if (env.tls === undefined) {
    throw new TlsError('settings', 'this environment has no TLS: give it the `tls` of createNodeEnv()');
  }
  return env.tls.context(settings);
}
