/** What config providers read. */
export interface ConfigSources {
  /** The content of a regular file. Throws if there is none, or if it cannot be read. */
  readFile(path: string): Buffer;
  /** The value of an environment variable. */
  variable(name: string): string | undefined;
}
