import type { TlsConnectOptions, TlsContext } from '../../../env/tls.ts';
import type { ClientLogin } from '../../../security/sasl/common/exchange.ts';

/** Sends one SASL message and resolves to the broker's reply. Rejects if the broker returns an error. */
export type SaslExchange = (bytes: Buffer) => Promise<Buffer>;

/** A SASL mechanism that drives the exchange itself, as kafkajs mechanisms do. */
export interface LeadingLogin {
  readonly mechanism: string;
  lead(exchange: SaslExchange, broker: { readonly host: string; readonly port: number }): Promise<void>;
  close?(): void;
}

/** The TLS and SASL setup shared by a client's connections. Its creator closes the login. */
export interface BrokerSecurity {
  readonly tls?:
    | { readonly context: TlsContext; readonly verifies: TlsConnectOptions['verifies'] }
    | undefined;
  readonly login?: ClientLogin | LeadingLogin | undefined;
  /** The authentication timeout. Default: the request timeout. */
  readonly loginTimeoutMs?: number | undefined;
  /** How long before a session expires to reauthenticate. Default: after 85 to 95% of its lifetime. */
  readonly renewsBeforeEndMs?: number | undefined;
}
