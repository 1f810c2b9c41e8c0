import type { SslOptions } from '../../../security/tls/ssl-options.ts';

/** TLS and SASL options. They have the same shape as in kafkajs, so one object works for both. */
export interface ClientSecurity {
  /**
   * Enables TLS. With `true`, the broker's certificate must be signed by a CA that Node trusts.
   * (`ssl.*`)
   */
  ssl?: boolean | SslOptions;
  /** SASL authentication. Without `ssl` the exchange is unencrypted. (`sasl.*`) */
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
  /**
   * If set, all connections share the token, and it is refreshed before it expires. Otherwise each
   * authentication requests a new token.
   */
  expiresAtMs?: number;
}
