import type { TlsConnectOptions, TlsContext } from '../../../env/tls.ts';
import type { ClientLogin } from '../../../security/sasl/common/exchange.ts';

/** Sends one message of a mechanism and gives the broker's. Rejects where the broker says no. */
export type SaslExchange = (bytes: Buffer) => Promise<Buffer>;

/** A mechanism that leads the exchange itself, as those of kafkajs do. */
export interface LeadingLogin {
  readonly mechanism: string;
  lead(exchange: SaslExchange, broker: { readonly host: string; readonly port: number }): Promise<void>;
  close?(): void;
}

/** How connections are secured: made once, shared by all of them. Closing the login is its maker's. */
export interface BrokerSecurity {
  readonly tls?:
    | { readonly context: TlsContext; readonly verifies: TlsConnectOptions['verifies'] }
    | undefined;
  readonly login?: ClientLogin | LeadingLogin | undefined;
  /** How long a login may take; as long as a request by default. */
  readonly loginTimeoutMs?: number | undefined;
  /** How long before its end a session is renewed; by default when 85 to 95 % of it have passed. */
  readonly renewsBeforeEndMs?: number | undefined;
}
