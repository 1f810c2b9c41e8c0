import { shortened } from '../text.ts';

/**
 * An invalid configuration value. The text uses the wording of Apache's ConfigException, because clients see
 * it.
 */
export class ConfigError extends Error {
  override name = 'ConfigError';
  /** The offending key; undefined when several keys contradict each other. */
  readonly key: string | undefined;
  /** The problem without the key and value. Undefined if the message contains nothing else. */
  readonly reason: string | undefined;

  constructor(message: string, key?: string, reason?: string) {
    super(message);
    this.key = key;
    this.reason = reason;
  }
}

/** Creates the error for an invalid value, with the text of Apache's ConfigException. */
export function invalidValue(key: string, value: unknown, reason: string): ConfigError {
  const shown = shortened(String(value));
  return new ConfigError(`Invalid value ${shown} for configuration ${key}: ${reason}`, key, reason);
}

/** A message about a key, starting with that key. */
export function problemText({ key, message }: { readonly key: string; readonly message: string }): string {
  return message.startsWith(key) ? message : `${key}: ${message}`;
}
