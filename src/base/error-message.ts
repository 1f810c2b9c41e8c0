import { isError } from './realm.ts';

/** The message of a thrown value, which need not be an `Error`. */
export function errorMessage(error: unknown): string {
  if (!isError(error)) return String(error);
  // A block with `using` and its disposal both failed. In the bundles, that error has no message of its own.
  if (error.name === 'SuppressedError' && 'suppressed' in error && 'error' in error)
    return `${errorMessage(error.suppressed)} (closing also failed: ${errorMessage(error.error)})`;
  return error.message;
}

/** The `code` of an error, such as EADDRINUSE, or the thrown value as text if it has none. */
export function errorCodeText(error: unknown): string {
  return isError(error) && 'code' in error ? String(error.code) : String(error);
}
