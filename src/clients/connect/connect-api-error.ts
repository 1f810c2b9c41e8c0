/** A failed call to a Connect worker. The message includes the remedy. */
export class ConnectApiError extends Error {
  readonly code: string;

  constructor(code: string, message: string) {
    super(message);
    this.code = code;
  }
}
