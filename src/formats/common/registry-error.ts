import { errorMessage } from '../../base/error-message.ts';
import { shortened } from '../../base/text.ts';

/**
 * - `INVALID_ARGUMENT`: an invalid option, subject, version or id
 * - `UNAVAILABLE`: no response, or a status that suggests a retry
 * - `UNAUTHORIZED`, `NOT_FOUND`, `INCOMPATIBLE`, `REFUSED`: status 401 or 403, 404, 409, or another rejection
 * - `BAD_ANSWER`: the response is not from a registry, or is too large
 * - `INVALID_SCHEMA`, `INVALID_RECORD`, `INVALID_VALUE`: a schema cannot be parsed, or bytes or a value do
 *   not match their schema
 */
export type SchemaRegistryErrorCode =
  | 'INVALID_ARGUMENT'
  | 'UNAVAILABLE'
  | 'UNAUTHORIZED'
  | 'NOT_FOUND'
  | 'INCOMPATIBLE'
  | 'REFUSED'
  | 'BAD_ANSWER'
  | 'INVALID_SCHEMA'
  | 'INVALID_RECORD'
  | 'INVALID_VALUE'
  | 'CLOSED';

export class SchemaRegistryError extends Error {
  override name = 'SchemaRegistryError';
  readonly code: SchemaRegistryErrorCode;
  /** The HTTP status, if the registry responded. */
  readonly status: number | undefined;
  /** The registry's `error_code`, such as 40401. */
  readonly errorCode: number | undefined;
  /** @internal The wait that the response asked for. */
  declare retryAfterMs?: number;

  constructor(code: SchemaRegistryErrorCode, message: string, status?: number, errorCode?: number) {
    super(message);
    this.code = code;
    this.status = status;
    this.errorCode = errorCode;
  }

  /** Whether the same call may succeed later. */
  get retriable(): boolean {
    return this.code === 'UNAVAILABLE';
  }
}

/** Shortens the message, because libraries quote their input, which can have any size. */
export const reasonOf = (error: unknown): string => shortened(errorMessage(error), 500);

/** Wraps any error of a library, including a stack overflow, in an error of `code`. */
export function failure(code: SchemaRegistryErrorCode, what: string, error: unknown): SchemaRegistryError {
  if (error instanceof SchemaRegistryError) return error;
  return new SchemaRegistryError(code, `${what}: ${reasonOf(error)}`);
}
