import type { Env } from '../../../env/env.ts';
import type { BrokerSecurity } from '../network/broker-security.ts';

/** TLS and SASL as `parseAdminConfig` and its like have read them. The secrets are out of reach of `inspect` and JSON. */
export interface SecurityConfig {
  readonly protocol: 'SSL' | 'SASL_PLAINTEXT' | 'SASL_SSL';
  /** @internal Reads the stores. Rejects with a ConfigError or a TlsError. */
  readonly tls?: ((env: Env) => Promise<BrokerSecurity['tls']>) | undefined;
  /** @internal Throws ConfigError. */
  readonly login?: ((env: Env) => NonNullable<BrokerSecurity['login']>) | undefined;
  /** @internal */
  readonly times?: Pick<BrokerSecurity, 'loginTimeoutMs' | 'renewsBeforeEndMs'>;
}
