import type { TlsError } from '../../../env/tls.ts';
import { KafkaError } from '../common/kafka-error.ts';
import { NetworkError } from './network-error.ts';

export type AuthenticationErrorCode =
  | 'SASL_AUTHENTICATION_FAILED'
  | 'UNSUPPORTED_SASL_MECHANISM'
  | 'ILLEGAL_SASL_STATE'
  | 'SSL_AUTHENTICATION_FAILED';

/** A broker and this client do not accept each other (Apache's `AuthenticationException`). No call is tried again after it. */
export class AuthenticationError extends NetworkError {
  override name = 'AuthenticationError';
  override readonly code: AuthenticationErrorCode;
  override readonly retriable: boolean = false;
  /** `host:port` */
  readonly broker: string;
  /** What has failed, without the remedy: of SASL in the words of the broker, or of Apache's client. */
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

/** Whether a broker has refused this client or its request for who it is. That lasts until somebody changes it. */
export function isRefusal(error: unknown): boolean {
  return (
    error instanceof AuthenticationError ||
    (error instanceof KafkaError && error.code.endsWith('_AUTHORIZATION_FAILED'))
  );
}

const REMEDIES: Readonly<Partial<Record<TlsError['kind'], string>>> = {
  certificate:
    "trust the authority that has signed the broker's certificate (ssl.ca, ssl.truststore.location), and connect by a name that the certificate has",
  refused:
    'show a certificate that the broker trusts (ssl.cert and ssl.key, ssl.keystore.location), with a version and cipher that it allows',
  mismatch:
    'compare security.protocol, ssl.enabled.protocols and ssl.cipher.suites with those of the listener',
};

/** Undefined where the connection was merely lost. */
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
