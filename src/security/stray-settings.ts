/**
 * A line of a properties file that lacks its continuation backslash turns the next lines into keys. Such keys may be parts
 * of a private key or a password, so no message may contain them.
 */
import { type Property, parseProperties } from '../storage/properties.ts';
import { textOfFile } from '../storage/text-file.ts';
import { HIDDEN, isSecretKey } from './secret-settings.ts';

const NAME = /^\w[\w.-]*$/;
const DOTTED_LOWER_CASE = /^[a-z]+(?:\.[a-z0-9]+)+$/;

/** The unknown keys that do not look like settings, each with the key of the last real setting before it. */
export function strayKeys(
  settings: Iterable<readonly [key: string, value: string]>,
  isKnown: (key: string) => boolean,
): Map<string, string | undefined> {
  const strays = new Map<string, string | undefined>();
  let previous: string | undefined;
  for (const [key, value] of settings) {
    if (isKnown(key) || looksLikeSetting(key, value, previous)) previous = key;
    else strays.set(key, previous);
  }
  return strays;
}

function looksLikeSetting(key: string, value: string, previous: string | undefined): boolean {
  // Base64 padding is parsed as a separator and a value.
  const hasValue = /[^=\s]/.test(value);
  if (!NAME.test(key)) return false;
  if (previous !== undefined && isSecretKey(previous)) return hasValue && key.includes('.');
  return hasValue || DOTTED_LOWER_CASE.test(key);
}

/** Describes stray keys by the setting that they follow. */
export function strayKeysMessage(previous: string | undefined): string {
  return previous === undefined
    ? 'The properties begin with text that is not a setting: remove it'
    : `The text after ${previous} is not a setting: if it is a comment, start it with #; if it continues that value, end each line but the last with \\`;
}

/** A changed value would move the data of an existing server. */
export const DATA_DIRECTORY = /^(?:log\.dirs?|dataDir|dataLogDir)$/;
const SETTING_LINE = /^[\s#!]*([\w-]+(?:\.[\w-]+)+)\s*[=:]/;

/**
 * Parses a file of settings. A stray backslash joins the next line to a value; if that line sets a secret, the secret is
 * replaced here, before any error, log line or response can repeat the value. Throws PropertiesError.
 */
export function parseSettingsFile(content: Buffer, name: string): Property[] {
  const text = textOfFile(content, 'latin1');
  const lines = text.split(/\r\n|\n|\r/);
  return parseProperties(text, name).map((property) => {
    const { key, value, line } = property;
    if (isSecretKey(key) || DATA_DIRECTORY.test(key)) return property;
    for (let next = line; /(?<!\\)(?:\\\\)*\\$/.test(lines[next - 1] ?? ''); next++) {
      const joined = SETTING_LINE.exec(lines[next] ?? '')?.[1] ?? '';
      if (!isSecretKey(joined) || !value.includes(joined)) continue;
      return { key, line, value: `${value.slice(0, value.indexOf(joined))}${joined}=${HIDDEN}` };
    }
    return property;
  });
}
