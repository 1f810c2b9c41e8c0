import type { SslOptions } from '../../../security/tls/ssl-options.ts';

/** How a client secures its connections. The shape is that of kafkajs: the same object serves both. */
export interface ClientSecurity {
  /** TLS. With `true` the broker's certificate has to be signed by an authority that the system trusts. (`ssl.*`) */
  ssl?: boolean | SslOptions;
  /** A login. Without `ssl` it travels in the clear. (`sasl.*`) */
  sasl?: SaslOptions;
}

interface ScramOptions<Mechanism> {
  mechanism: Mechanism;
  username: string;
  password: string;
  /** `username` is the id of a delegation token and `password` its HMAC in Base64. */
  tokenAuth?: boolean;
}

export type SaslOptions =
  | { mechanism: 'plain'; username: string; password: string }
  | ScramOptions<'scram-sha-256'>
  | ScramOptions<'scram-sha-512'>
  | { mechanism: 'oauthbearer'; oauthBearerProvider: () => Promise<OAuthBearerToken> };

export interface OAuthBearerToken {
  value: string;
  extensions?: Record<string, string>;
  /** With it the token serves all connections and is renewed before then; without, one is asked for at each login. */
  expiresAtMs?: number;
}
