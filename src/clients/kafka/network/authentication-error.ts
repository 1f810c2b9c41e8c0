import type { TlsError } from '../../../env/tls.ts';
import { KafkaError } from '../common/kafka-error.ts';
import { NetworkError } from './network-error.ts';

export type AuthenticationErrorCode =
  | 'SASL_AUTHENTICATION_FAILED'
  | 'UNSUPPORTED_SASL_MECHANISM'
  | 'ILLEGAL_SASL_STATE'
  | 'SSL_AUTHENTICATION_FAILED';

/**
 * TLS or SASL authentication with a broker failed (Apache's `AuthenticationException`). It is never retried.
 */
export class AuthenticationError extends NetworkError {
  override name = 'AuthenticationError';
  override readonly code: AuthenticationErrorCode;
  override readonly retriable: boolean = false;
  /** `host:port` */
  readonly broker: string;
  /** The cause, without the remedy. For SASL this is the broker's message, or that of Apache's client. */
  readonly reason: string;
  readonly remedy: string | undefined;

  constructor(
    code: AuthenticationErrorCode,
    broker: string,
    reason: string,
    { remedy, ...options }: ErrorOptions & { readonly remedy?: string | undefined } = {},
  ) {
    const advice = remedy === undefined ? '' : `; ${remedy}`;
    super('unreachable', `${broker}: ${reason.replace(/\.$/, '')}${advice} (${code})`, options);
    this.code = code;
    this.broker = broker;
    this.reason = reason;
    this.remedy = remedy;
  }
}

/**
 * Whether this is an authentication or authorization error. It persists until credentials or ACLs are
 * changed.
 */
export function isRefusal(error: unknown): boolean {
  return (
    error instanceof AuthenticationError ||
    (error instanceof KafkaError && error.code.endsWith('_AUTHORIZATION_FAILED'))
  );
}

const REMEDIES: Readonly<Partial<Record<TlsError['kind'], string>>> = {
  certificate:
    "trust the CA that signed the broker's certificate (ssl.ca, ssl.truststore.location), and connect with a host name that is in the certificate",
  refused:
    'present a certificate that the broker trusts and that has not expired (ssl.cert and ssl.key, ssl.keystore.location), with a version and cipher that it allows',
  mismatch:
    'compare security.protocol, ssl.enabled.protocols and ssl.cipher.suites with those of the listener',
};

/** Converts a TLS error. Returns undefined if the connection was only closed or timed out. */
export function refusalOfTls(broker: string, cause: TlsError): AuthenticationError | undefined {
  if (cause.kind === 'closed' || cause.kind === 'timeout') return undefined;
  return new AuthenticationError(
    'SSL_AUTHENTICATION_FAILED',
    broker,
    `SSL handshake failed: ${cause.message}`,
    {
      cause,
      remedy: REMEDIES[cause.kind],
    },
  );
}
