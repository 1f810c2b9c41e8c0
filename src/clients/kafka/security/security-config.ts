import type { Env } from '../../../env/env.ts';
import type { BrokerSecurity } from '../network/broker-security.ts';

/** TLS and SASL settings from the `parse...Config` functions. `inspect` and JSON do not show the secrets. */
export interface SecurityConfig {
  readonly protocol: 'SSL' | 'SASL_PLAINTEXT' | 'SASL_SSL';
  /** @internal Reads the stores. Rejects with a ConfigError or a TlsError. */
  readonly tls?: ((env: Env) => Promise<BrokerSecurity['tls']>) | undefined;
  /** @internal Throws ConfigError. */
  readonly login?: ((env: Env) => NonNullable<BrokerSecurity['login']>) | undefined;
  /** @internal */
  readonly times?: Pick<BrokerSecurity, 'loginTimeoutMs' | 'renewsBeforeEndMs'>;
}
