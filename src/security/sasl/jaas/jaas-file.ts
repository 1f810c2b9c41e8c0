import { fileURLToPath } from 'node:url';
import { ConfigError } from '../../../base/config-keys/config-error.ts';
import { errorMessage } from '../../../base/error-message.ts';
import type { Disk } from '../../../env/disk.ts';
import { textOfFile } from '../../../storage/text-file.ts';
import { type JaasSections, parseJaasFile } from './parse.ts';

/** The system property that names the file. */
export const JAAS_FILE_PROPERTY = 'java.security.auth.login.config';

const MAX_BYTES = 16 << 20;

/** Reads the JAAS file named by the system properties at startup; undefined if none is named. */
export function readJaasFile(disk: Disk, properties: ReadonlyMap<string, string>): JaasSections | undefined {
  // A second `=` makes Java read only this file, which is always the case here.
  const named = properties.get(JAAS_FILE_PROPERTY)?.replace(/^=/, '');
  if (named === undefined) return undefined;
  let content: Buffer;
  try {
    const path = /^file:/i.test(named) ? fileURLToPath(named) : named;
    const stat = disk.stat(path);
    if (stat?.kind === 'directory') throw new Error('it is a directory');
    if ((stat?.size ?? 0) > MAX_BYTES) throw new Error('it is too large');
    content = disk.readFile(path);
  } catch (error) {
    const why = errorMessage(error);
    throw new ConfigError(
      `JAAS file ${named} cannot be read (${why}): set -D${JAAS_FILE_PROPERTY} to a readable file`,
      JAAS_FILE_PROPERTY,
    );
  }
  return parseJaasFile(textOfFile(content), named, properties);
}
