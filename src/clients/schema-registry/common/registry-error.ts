import { shortened } from '../../../base/shortened.ts';

/**
 * - `INVALID_ARGUMENT`: an option, subject, version or id cannot be used
 * - `UNAVAILABLE`: no answer, or one that asks to try later
 * - `UNAUTHORIZED`, `NOT_FOUND`, `INCOMPATIBLE`, `REFUSED`: the registry says 401 or 403, 404, 409, or no in another way
 * - `BAD_ANSWER`: what has answered is no registry, or says too much
 * - `INVALID_SCHEMA`, `INVALID_RECORD`, `INVALID_VALUE`: a schema cannot be read; bytes, or a value, do not fit theirs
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
  /** Of HTTP, where the registry has answered. */
  readonly status: number | undefined;
  /** The registry's `error_code`, such as 40401. */
  readonly errorCode: number | undefined;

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

/** Libraries repeat their input, which may be of any size. */
export const reasonOf = (error: unknown): string =>
  shortened(error instanceof Error ? error.message : String(error), 500);

/** Whatever a library throws for what it is given, a full stack included, becomes an error of `code`. */
export function failure(code: SchemaRegistryErrorCode, what: string, error: unknown): SchemaRegistryError {
  if (error instanceof SchemaRegistryError) return error;
  return new SchemaRegistryError(code, `${what}: ${reasonOf(error)}`);
}
