import type { Connection, TlsVersion } from './net.ts';

/** An unencrypted private key and its certificate chain, leaf first, all in PEM. */
export interface TlsIdentity {
  readonly key: string;
  readonly chain: readonly string[];
}

export interface TlsSettings {
  readonly identity?: TlsIdentity | undefined;
  /**
   * Trusted certificates (PEM), roots or not, as in a Java trust store. If absent, Node's CAs are used.
   * If empty, nothing is trusted.
   */
  readonly trusted?: readonly string[] | undefined;
  /** Where `trusted` comes from, such as a setting and its file. Errors about a peer's certificate name it. */
  readonly trustStore?: string | undefined;
  /** Default: 1.2 and 1.3. Older versions are ignored, as in JDK 17. */
  readonly versions?: readonly TlsVersion[] | undefined;
  /** IANA (Java) cipher suite names, in order of preference. Default: the system's. */
  readonly ciphers?: readonly string[] | undefined;
  /**
   * Options for Node's `tls.connect`, for clients that accept them from users. They override the settings
   * above. The server's certificate is then verified by Node's rules and these options (`rejectUnauthorized`,
   * `checkServerIdentity`), regardless of `verifies`.
   */
  readonly nodeOptions?: object | undefined;
}

export interface TlsAcceptOptions {
  /** A certificate that the client presents must be valid, even with `want`. */
  readonly clientAuth: 'none' | 'want' | 'need';
  /** Timeout for the whole handshake, starting at this call. */
  readonly timeoutMs: number;
  /** A client that does not start with a TLS handshake gets a plaintext connection, with no bytes lost. */
  readonly allowsPlain?: boolean | undefined;
  /**
   * Awaited after the first byte and before the handshake work, so that a server can spread handshakes over
   * turns.
   */
  readonly turn?: (() => Promise<void>) | undefined;
}

export interface TlsConnectOptions {
  /** The host name or address used to connect. A name is sent as SNI. */
  readonly host: string;
  /** What to verify in the server's certificate: its chain and `host`, only its chain, or nothing. */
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
 * Settings prepared for many handshakes. Each method takes an unstarted connection and returns its
 * replacement, or closes it and rejects with a {@link TlsError}. Destroying the original connection aborts
 * the handshake.
 */
export interface TlsContext {
  accept(connection: Connection, options: TlsAcceptOptions): Promise<Connection>;
  connect(connection: Connection, options: TlsConnectOptions): Promise<Connection>;
  /** Like `connect`, but also reads the server's certificate request. The resulting connection is slower. */
  probe?(connection: Connection, options: TlsConnectOptions): Promise<TlsProbe>;
}

export interface Tls {
  /** Throws a {@link TlsError} of kind `settings` for invalid settings. */
  context(settings: TlsSettings): TlsContext;
}

/**
 * - `settings`: a local key, certificate, version or cipher cannot be used
 * - `certificate`: the peer's certificate is missing or rejected
 * - `refused`: the peer rejected the handshake with an alert
 * - `mismatch`: there is no common version or cipher, or the peer does not use TLS
 * - `closed`, `timeout`: the cause is unknown, and a retry may succeed
 */
export type TlsErrorKind = 'settings' | 'certificate' | 'refused' | 'mismatch' | 'closed' | 'timeout';

/**
 * Also passed to `close` if the peer's rejection arrives after the handshake, as it does for a TLS 1.3
 * client.
 */
export class TlsError extends Error {
  override name = 'TlsError';
  readonly kind: TlsErrorKind;

  constructor(kind: TlsErrorKind, message: string, options?: ErrorOptions) {
    super(message, options);
    this.kind = kind;
  }
}

/** Throws if the environment has no TLS, which is possible for user-supplied ones. */
export function tlsContext(env: { readonly tls?: Tls }, settings: TlsSettings): TlsContext {
  if (env.tls === undefined) {
    throw new TlsError('settings', 'this environment has no TLS: give it the `tls` of createNodeEnv()');
  }
  return env.tls.context(settings);
}
