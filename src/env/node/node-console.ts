/**
 * Console logging for client libraries: warnings and errors go to standard error, the rest to standard
 * output.
 */
export const nodeConsole = {
  error: (line: string): void => console.error(line),
  warn: (line: string): void => console.warn(line),
  info: (line: string): void => console.info(line),
  debug: (line: string): void => console.log(line),
};

/** For client libraries that users configure through environment variables. */
export function environmentVariable(name: string): string | undefined {
  return process.env[name];
}
