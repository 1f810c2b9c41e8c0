/**
 * A value that the protocol cannot represent, such as a string of more than 32,767 bytes. It comes from user
 * input, so it is not a bug.
 */
export class UnencodableError extends Error {
  override name = 'UnencodableError';
  /** Message, version and field: `CreateTopicsRequest v7 topics name`. */
  readonly path: string;

  constructor(path: string, why: string) {
    super(`${path}: ${why}`);
    this.path = path;
  }
}
