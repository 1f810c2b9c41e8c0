/** A start that failed for a reason that the user can mend; the message names the remedy. */
export class StartError extends Error {
  override name = 'StartError';
}
