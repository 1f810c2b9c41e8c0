import { isError } from '../../../base/realm.ts';
import { ErrorCode, errorOf } from '../../../wire/kafka/errors.ts';
import { BrokerError, GroupDeletedError, isKafkaError, KafkaError } from '../../kafka/common/kafka-error.ts';
import { AuthenticationError } from '../../kafka/network/authentication-error.ts';
import { NetworkError, NoBrokerError, OtherProtocolError } from '../../kafka/network/network-error.ts';
import {
  KafkaJSConnectionClosedError,
  KafkaJSConnectionError,
  KafkaJSError,
  KafkaJSNonRetriableError,
  KafkaJSProtocolError,
  KafkaJSRequestTimeoutError,
  KafkaJSServerDoesNotSupportApiKey,
  type ProtocolErrorFacts,
} from '../types/errors.ts';

/** The older names that kafkajs uses for errors that the protocol has since renamed. */
const FORMER_NAMES: Readonly<Record<number, string>> = {
  [ErrorCode.UNKNOWN_SERVER_ERROR]: 'UNKNOWN',
  [ErrorCode.NOT_LEADER_OR_FOLLOWER]: 'NOT_LEADER_FOR_PARTITION',
  [ErrorCode.COORDINATOR_LOAD_IN_PROGRESS]: 'GROUP_LOAD_IN_PROGRESS',
  [ErrorCode.COORDINATOR_NOT_AVAILABLE]: 'GROUP_COORDINATOR_NOT_AVAILABLE',
  [ErrorCode.NOT_COORDINATOR]: 'NOT_COORDINATOR_FOR_GROUP',
};

/** The highest error code that kafkajs knows. */
const LAST_KNOWN = ErrorCode.UNSTABLE_OFFSET_COMMIT;

/** Newer errors that a broker reports under an older code to clients of kafkajs's protocol versions. */
const OLDER_CODES: Readonly<Record<number, number>> = {
  [ErrorCode.PRODUCER_FENCED]: ErrorCode.INVALID_PRODUCER_EPOCH,
  [ErrorCode.UNKNOWN_TOPIC_ID]: ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
  [ErrorCode.INCONSISTENT_TOPIC_ID]: ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
  [ErrorCode.FENCED_MEMBER_EPOCH]: ErrorCode.ILLEGAL_GENERATION,
  [ErrorCode.STALE_MEMBER_EPOCH]: ErrorCode.ILLEGAL_GENERATION,
  [ErrorCode.TRANSACTION_ABORTABLE]: ErrorCode.INVALID_TXN_STATE,
};

/** Describes a protocol error with its kafkajs name. */
export function protocolErrorFacts(reported: number): ProtocolErrorFacts {
  const code = OLDER_CODES[reported] ?? reported;
  const { name, text, retriable } = errorOf(code);
  if (code > LAST_KNOWN || code < ErrorCode.UNKNOWN_SERVER_ERROR) {
    return {
      type: 'KAFKAJS_UNKNOWN_ERROR_CODE',
      code,
      retriable: false,
      message: `Unknown error code ${code}`,
    };
  }
  return { type: FORMER_NAMES[code] ?? name, code, retriable, message: text };
}

export function protocolError(code: number): KafkaJSProtocolError {
  return new KafkaJSProtocolError(protocolErrorFacts(code));
}

/** Throws the error of a code, unless it is NONE. */
export function throwIfCode(code: number): void {
  if (code !== ErrorCode.NONE) throw protocolError(code);
}

/**
 * Converts a native client error to the one that kafkajs would throw. Other errors pass through unchanged.
 */
export function toKafkaJSError(error: unknown): Error {
  if (isFencing(error)) {
    // The native message says when the cause is the transaction timeout.
    return new KafkaJSProtocolError({ ...protocolErrorFacts(error.errorCode), message: error.message });
  }
  if (isKafkaError(error, 'TRANSACTION_ABORTABLE') && isFencing(error.cause))
    return toKafkaJSError(error.cause);
  if (error instanceof GroupDeletedError) return protocolError(ErrorCode.ILLEGAL_GENERATION);
  if (error instanceof BrokerError) return protocolError(error.errorCode);
  if (error instanceof AuthenticationError) return authenticationError(error);
  if (error instanceof NetworkError) return networkError(error);
  if (error instanceof KafkaError) {
    return error.retriable ? new KafkaJSError(error) : new KafkaJSNonRetriableError(error);
  }
  return isError(error) ? error : new KafkaJSError(String(error));
}

/** Whether a broker has rejected the producer's epoch. */
export function isFencing(
  error: unknown,
): error is BrokerError & { readonly code: 'PRODUCER_FENCED' | 'INVALID_PRODUCER_EPOCH' } {
  return (
    error instanceof BrokerError &&
    (error.code === 'PRODUCER_FENCED' || error.code === 'INVALID_PRODUCER_EPOCH')
  );
}

function authenticationError({ code, broker, reason, cause }: AuthenticationError): Error {
  if (code === 'SSL_AUTHENTICATION_FAILED') {
    // If Node rejected the handshake, keep its code and message, which programs match on.
    const ofNode = isError(cause) && isError(cause.cause) ? cause.cause : undefined;
    const system = systemCode(ofNode);
    const metadata = { broker, ...(system !== undefined && { code: system }) };
    return new KafkaJSConnectionError(`Connection error: ${ofNode?.message ?? reason}`, metadata);
  }
  // Pass on the error of a custom mechanism or token provider.
  if (isError(cause)) return cause;
  const facts = protocolErrorFacts(ErrorCode[code]);
  return new KafkaJSProtocolError(
    code === 'SASL_AUTHENTICATION_FAILED' ? { ...facts, message: reason } : facts,
  );
}

function networkError(error: NetworkError): Error {
  const { host = '', port = 0 } = error.address ?? {};
  const broker = error.address === undefined ? '' : `${host}:${port}`;
  switch (error.kind) {
    case 'unreachable': {
      const failures = error instanceof NoBrokerError ? error.failures : [error];
      const code = failures
        .map(({ cause, socketError }) => systemCode(cause ?? socketError))
        .find((one) => one !== undefined);
      const what = error instanceof NoBrokerError ? error.message : `Connection error: ${error.message}`;
      return new KafkaJSConnectionError(what, { broker, ...(code !== undefined && { code }) });
    }
    case 'disconnected': {
      const closed = new KafkaJSConnectionClosedError('Closed connection', { host, port });
      return error instanceof OtherProtocolError ? Object.assign(closed, { cause: error }) : closed;
    }
    case 'timed-out':
      return new KafkaJSRequestTimeoutError(error, { broker });
    case 'unsupported':
      return new KafkaJSServerDoesNotSupportApiKey(error);
    case 'malformed':
      return new KafkaJSNonRetriableError(error);
  }
}

/** The first code in a chain of causes, such as ECONNREFUSED. */
function systemCode(cause: unknown): string | undefined {
  if (!isError(cause)) return undefined;
  return 'code' in cause && typeof cause.code === 'string' ? cause.code : systemCode(cause.cause);
}
