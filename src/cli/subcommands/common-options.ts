/** Options that several subcommands have. */

import { type Command, InvalidArgumentError } from 'commander';
import { millisecondsOf } from '../../base/duration.ts';
import { errorMessage } from '../../base/error-message.ts';
import { keyValue, wholeNumber } from './subcommand.ts';

/** Adds the options common to all Kafka subcommands. */
export function kafka(command: Command): Command {
  return command
    .option('-b, --bootstrap-server <host:port,...>', 'bootstrap brokers (default: KAFKA_BOOTSTRAP_SERVERS)')
    .option('--command-config <file>', 'client properties file (or set STREAMKEEPER_COMMAND_CONFIG)')
    .option('-X, --set <key=value>', 'set a Kafka client property', keyValue)
    .option(
      '--timeout <duration>',
      'timeout of each call, including retries, in ms or such as 30s',
      timeoutMs,
    )
    .option('--json', 'print JSON');
}

/** An option parser for milliseconds, or a duration such as `30s`. */
export function timeoutMs(text: string): number {
  if (!/[a-z]/i.test(text)) return wholeNumber(1)(text);
  const ms = Math.ceil(orUsage<number>((typed) => millisecondsOf(typed, 'The value'))(text));
  if (ms > 0) return ms;
  throw new InvalidArgumentError('Expected at least 1 ms.');
}

export function orUsage<T>(parse: (text: string, before?: T) => T) {
  return (text: string, before?: T): T => {
    try {
      return parse(text, before);
    } catch (error) {
      throw new InvalidArgumentError(errorMessage(error));
    }
  };
}

/** Also accepts `fatal`, which is a level above `error` in Apache's brokers. */
function logLevel(text: string): string {
  if (/^(?:trace|debug|info|warn|error|fatal|silent)$/i.test(text)) return text.toLowerCase();
  throw new InvalidArgumentError('Specify trace, debug, info, warn, error or silent.');
}

export const REGISTRY_URL = [
  '-r, --schema-registry <url>',
  'schema registry, or several separated by commas (default: SCHEMA_REGISTRY_URL, or http://127.0.0.1:8081)',
] as const;

export const LOG_LEVEL = [
  '--log-level <level>',
  'trace, debug, info, warn, error or silent',
  logLevel,
  'warn',
] as const;
