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

/** Returns the current `console.error`, which still prints while a simulation has replaced it. */
export function boundConsoleError(): (line: string) => void {
  return console.error.bind(console);
}

/** For client libraries that users configure through environment variables. */
export function environmentVariable(name: string): string | undefined {
  return process.env[name];
}
