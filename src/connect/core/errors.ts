/** A failure that may pass, such as an unreachable database. The task is retried with backoff, and its status shows the cause. */
export class RetriableError extends Error {
  override name = 'RetriableError';
  readonly retriable = true;
}

/** A record that cannot be converted, transformed or written. */
export class DataError extends Error {
  override name = 'DataError';
}

/** A valid record that the connector's settings do not cover. `errors.tolerance=all` does not skip it, because many would follow. */
export class SettingError extends DataError {}
