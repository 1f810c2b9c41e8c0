import { ErrorCode, type ErrorName, errorOf } from '../../../wire/kafka/errors.ts';

/** Codes of client-side and network errors, which do not come from a broker. */
export type ClientErrorCode =
  /** No connection to the cluster or broker could be established. */
  | 'UNREACHABLE'
  /** The connection closed before the response arrived. The request may or may not have taken effect. */
  | 'DISCONNECTED'
  /** The operation timed out. */
  | 'TIMED_OUT'
  /** The TLS handshake failed: a certificate was rejected, or there is no common version or cipher. */
  | 'SSL_AUTHENTICATION_FAILED'
  /** The broker's response cannot be parsed. */
  | 'MALFORMED'
  /** The broker does not support the API, or no version of it that can express the request. */
  | 'UNSUPPORTED'
  /** The client was closed. */
  | 'CLOSED'
  /** An argument is invalid. The message names it and the remedy. */
  | 'INVALID_ARGUMENT'
  /** The call is not allowed in the client's current state, such as a send outside a transaction. */
  | 'INVALID_STATE'
  /** The transaction was aborted before the record or the offsets were acknowledged. */
  | 'TRANSACTION_ABORTED'
  /** A key, value or header could not be serialized or deserialized. */
  | 'SERIALIZATION';

/** The base class of all Kafka client errors. Errors returned by a broker are {@link BrokerError}s. */
export class KafkaError extends Error {
  override name = 'KafkaError';
  /** The name of the protocol error, or a client-side code. */
  readonly code: ErrorName | ClientErrorCode;
  /**
   * Whether the same call may succeed later. A write that failed with a retriable error may still have taken
   * effect.
   */
  readonly retriable: boolean;
  /** The topic, if a consumer cannot read, or a producer cannot write, one topic or partition. */
  declare readonly topic?: string;
  /** The partition of `topic`, unless the error concerns all of them or none has been chosen. */
  declare readonly partition?: number;

  constructor(
    code: ErrorName | ClientErrorCode,
    message: string,
    options: ErrorOptions & { readonly retriable?: boolean } = {},
  ) {
    super(message, options);
    this.code = code;
    this.retriable = options.retriable ?? false;
  }
}

/** The producer's buffer stayed full for too long (Apache's `BufferExhaustedException`). */
export class BufferFullError extends KafkaError {
  constructor(message: string) {
    super('TIMED_OUT', message, { retriable: true });
  }
}

/** The producer got no metadata for a topic within `maxBlockMs`. */
export class MetadataTimeoutError extends KafkaError {
  /** The topic's error in the last metadata response. Undefined if no broker has responded. */
  readonly topicError: ErrorName | undefined;

  constructor(message: string, topicError: ErrorName | undefined) {
    super('TIMED_OUT', message, { retriable: true });
    this.topicError = topicError;
  }
}

/** A consumer with `autoOffsetReset: 'none'` has no valid position in a partition. Call `seek` to set one. */
export class OffsetOutOfRangeError extends KafkaError {
  declare readonly code: 'OFFSET_OUT_OF_RANGE';
  declare readonly topic: string;
  declare readonly partition: number;
  /** The position, if the cause is that a broker reported it as out of range. */
  readonly position?: number | undefined;
  /** The offset to which the log was truncated below the position, if that is the cause and the offset is known. */
  readonly truncatedTo?: number | undefined;

  constructor(
    { topic, partition }: { readonly topic: string; readonly partition: number },
    reason: string,
    offsets: { readonly position?: number | undefined; readonly truncatedTo?: number | undefined } = {},
  ) {
    super('OFFSET_OUT_OF_RANGE', `${topic}-${partition}: ${reason}: call seek() to set a position`);
    this.topic = topic;
    this.partition = partition;
    this.position = offsets.position;
    this.truncatedTo = offsets.truncatedTo;
  }
}

/** A protocol error returned by a broker. */
export class BrokerError extends KafkaError {
  override name = 'BrokerError';
  declare readonly code: ErrorName;
  /** The numeric protocol error code. */
  readonly errorCode: number;
  /** The subject of the request, such as `topic orders`. */
  readonly subject: string;
  /** The broker's error message, if it sent one. */
  readonly brokerMessage: string | undefined;

  /**
   * `what` is the subject of the request, such as `topic orders`. `text` is the broker's message. `reason`
   * overrides it when the client knows the cause.
   */
  constructor(errorCode: number, what: string, text?: string | null, reason?: string) {
    const error = errorOf(errorCode);
    const why = reason ?? (text || error.text);
    super(error.name, `${what}: ${why} (${error.name})`, { retriable: error.retriable });
    this.errorCode = error.code;
    this.subject = what;
    this.brokerMessage = text ?? undefined;
  }
}

/**
 * GROUP_ID_NOT_FOUND for a member's commit, where Kafka 3.9 reports ILLEGAL_GENERATION. Unlike other errors with
 * this code, it clears when the member rejoins.
 */
export class GroupDeletedError extends BrokerError {}

/** Sets the topic and the partition that an error concerns. */
export function withTopic<E extends KafkaError>(
  { topic, partition }: { readonly topic: string; readonly partition?: number },
  error: E,
): E {
  return Object.assign(error, partition === undefined ? { topic } : { topic, partition });
}

/** The error for an invalid argument. The message names the argument and the remedy. */
export function invalidArgument(message: string): KafkaError {
  return new KafkaError('INVALID_ARGUMENT', message);
}

/** The error for a call that is not allowed in the client's current state. */
export function invalidState(message: string): KafkaError {
  return new KafkaError('INVALID_STATE', message);
}

/** Throws the {@link BrokerError} of an error code, unless it is NONE. */
export function throwIfError(errorCode: number, what: string, text?: string | null): void {
  if (errorCode !== ErrorCode.NONE) throw new BrokerError(errorCode, what, text);
}

/** Whether an error carries this code. */
export function isKafkaError(error: unknown, code: ErrorName | ClientErrorCode): error is KafkaError {
  return error instanceof KafkaError && error.code === code;
}

/** Whether the same call may succeed later. */
export function isRetriable(error: unknown): boolean {
  return error instanceof KafkaError && error.retriable;
}
