/** An error from an in-memory disk or network, with the code that Node uses for the same failure. */
export class FileSystemError extends Error {
  override name = 'FileSystemError';
  readonly code: string;

  constructor(code: string, text: string) {
    super(`${code}: ${text}`);
    this.code = code;
  }
}
