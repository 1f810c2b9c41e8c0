import type { Api } from '../../../wire/kafka/apis.ts';
import { ApiVersionsRequest } from '../../../wire/kafka/messages/18-api-versions.ts';
import type { BrokerSecurity } from './broker-security.ts';

/** What a broker has sent on a connection so far. */
export type Progress = 'nothing' | 'alert' | 'bytes' | 'versions' | 'more';

/**
 * Guesses at a security protocol mismatch, for which brokers close the connection without an error. `pending` is
 * the oldest request in flight.
 */
export function suspectedMismatch(
  options: { readonly security?: BrokerSecurity | undefined; readonly isProtocolKnown?: boolean },
  progress: Progress,
  pending: Api | undefined,
): string | undefined {
  const { tls, login } = options.security ?? {};
  if (pending === undefined) return undefined;
  if (tls === undefined && progress === 'alert') return 'this port requires TLS (ssl, security.protocol)';
  if (
    tls === undefined &&
    options.isProtocolKnown !== true &&
    progress === 'nothing' &&
    pending.request === ApiVersionsRequest
  )
    return "the broker may be stopped, this may be ZooKeeper's port, or this port may require TLS (ssl, security.protocol)";
  if (login === undefined && progress === 'versions')
    return 'this port may require SASL authentication (sasl, security.protocol)';
  return undefined;
}
