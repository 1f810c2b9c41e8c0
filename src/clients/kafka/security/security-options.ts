/** How a client secures its connections. The shape is that of kafkajs: the same object serves both. */
export interface ClientSecurity {
  /** TLS. With `true` the broker's certificate has to be signed by an authority that the system trusts. (`ssl.*`) */
  ssl?: boolean | SslOptions;
  /** A login. Without `ssl` it travels in the clear. (`sasl.*`) */
  sasl?: SaslOptions;
}

/** Options of Node's `tls.connect`; those that are not named here work too. Keys and certificates are PEM, not paths. */
export interface SslOptions {
  /** The authorities to trust, in the place of the system's. */
  ca?: string | Buffer | (string | Buffer)[] | undefined;
  /** For brokers that ask for a certificate: this client's, followed by those that sign it. */
  cert?: string | Buffer | undefined;
  key?: string | Buffer | undefined;
  /** A PKCS12 store in the place of `cert` and `key`. */
  pfx?: Buffer | undefined;
  /** Of `key` or `pfx`. */
  passphrase?: string | undefined;
  /** The name that certificates must have, where it is not the one by which brokers are reached. */
  servername?: string | undefined;
  /** With false any certificate is taken, and so anybody for a broker. */
  rejectUnauthorized?: boolean | undefined;
  checkServerIdentity?: ((host: string, certificate: object) => Error | undefined) | undefined;
  minVersion?: 'TLSv1.2' | 'TLSv1.3' | undefined;
  maxVersion?: 'TLSv1.2' | 'TLSv1.3' | undefined;
  /** By the names of OpenSSL, with colons between them. */
  ciphers?: string | undefined;
}

export type SaslOptions =
  | { mechanism: 'plain'; username: string; password: string }
  | {
      mechanism: 'scram-sha-256' | 'scram-sha-512';
      username: string;
      password: string;
      /** `username` is the id of a delegation token and `password` its HMAC in Base64. */
      tokenAuth?: boolean;
    }
  | { mechanism: 'oauthbearer'; oauthBearerProvider: () => Promise<OAuthBearerToken> };

export interface OAuthBearerToken {
  value: string;
  extensions?: Record<string, string>;
  /** With it the token serves all connections and is renewed before then; without, one is asked for at each login. */
  expiresAtMs?: number;
}
