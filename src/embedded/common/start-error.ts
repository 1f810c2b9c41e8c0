/** A startup failure that the user can fix. The message includes the remedy. */
export class StartError extends Error {
  override name = 'StartError';
}
