import type { Env } from '../../env/env.ts';
import { keyValueArgs } from '../common/key-value-args.ts';
import { logLine } from '../common/log-line.ts';
import { JavaError } from '../java/java-error.ts';
import { loadProperties } from '../tool/client-settings.ts';
import type { ToolExit } from '../tool/tool.ts';
import { createFormatter } from './formatters/formatters.ts';
import type { MessageFormatter } from './formatters/message-formatter.ts';

/** The formatter options of a console consumer. */
export interface FormatterChoice {
  readonly className: string;
  /** A properties file. `properties` takes precedence over it. */
  readonly configFile: string | undefined;
  /** The `--property` values, as `key=value`. */
  readonly properties: readonly string[];
  readonly keyDeserializer: string | undefined;
  readonly valueDeserializer: string | undefined;
}

/** Creates the selected formatter. Exits with the usage if that fails. */
export function chosenFormatter(
  env: Env,
  choice: FormatterChoice,
  usage: (message: string) => ToolExit,
): MessageFormatter {
  const { className, configFile, keyDeserializer = '', valueDeserializer = '' } = choice;
  try {
    const properties = configFile === undefined ? new Map<string, string>() : loadProperties(env, configFile);
    if (keyDeserializer !== '') properties.set('key.deserializer', keyDeserializer);
    if (valueDeserializer !== '') properties.set('value.deserializer', valueDeserializer);
    for (const [key, value] of keyValueArgs(choice.properties)) properties.set(key, value);
    return createFormatter(className, properties, {
      warn: (text) => console.error(text),
      complain: (message, cause) => {
        logLine('ERROR', message, 'org.apache.kafka.tools.consumer.DefaultMessageFormatter');
        console.error(cause instanceof JavaError ? cause.toTrace() : String(cause));
      },
    });
  } catch (error) {
    if (error instanceof JavaError) throw usage(error.message);
    throw error;
  }
}
