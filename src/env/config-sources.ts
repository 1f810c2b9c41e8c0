/** The files and environment variables that config providers read. */
export interface ConfigSources {
  /** Returns the content of a regular file. Throws if it is missing or unreadable. */
  readFile(path: string): Buffer;
  /** The value of an environment variable. */
  variable(name: string): string | undefined;
}
