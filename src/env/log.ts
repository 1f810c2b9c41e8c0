export type LogLevel = 'trace' | 'debug' | 'info' | 'warn' | 'error';

/** Structured fields of a log line. Keep them small and flat, and never include secrets. */
export type LogFields = Readonly<Record<string, unknown>>;

/** A structured logger. Each call writes one line: a message and optional fields. */
export interface Log {
  trace(text: string, fields?: LogFields): void;
  debug(text: string, fields?: LogFields): void;
  info(text: string, fields?: LogFields): void;
  warn(text: string, fields?: LogFields): void;
  error(text: string, fields?: LogFields): void;
  /** A log whose lines all carry `fields`. */
  child(fields: LogFields): Log;
  isEnabled(level: LogLevel): boolean;
  /** Returns the same log without level filtering, for servers whose log levels change at runtime. */
  unfiltered?(): Log;
}

/** Returns `env` with a named logger, whose level an operator can set by that name. */
export function withLogger<E extends { readonly log: Log }>(env: E, logger: string): E {
  return { ...env, log: env.log.child({ logger }) };
}
