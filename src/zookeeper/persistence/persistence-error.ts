/**
 * The data directory is unusable. The server must not start or continue, because it could lose acknowledged
 * writes. The message names the file and the remedy.
 */
export class PersistenceError extends Error {
  override name = 'PersistenceError';
}

/** The files on disk do not go back to the truncation point. Nothing has been changed. */
export class CannotTruncateError extends PersistenceError {
  override name = 'CannotTruncateError';
}
