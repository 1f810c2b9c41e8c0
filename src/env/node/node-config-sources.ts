import { readFileSync, statSync } from 'node:fs';
import type { ConfigSources } from '../config-sources.ts';

const MAX_FILE_BYTES = 16 * 1024 * 1024;

/** The files of this machine and the environment of this process. */
export const nodeConfigSources: ConfigSources = {
  readFile(path: string): Buffer {
    const stat = statSync(path);
    // Reading a device or a pipe may never end.
    if (!stat.isFile() || stat.size > MAX_FILE_BYTES) throw new Error('not a regular file of up to 16 MiB');
    return readFileSync(path);
  },
  variable: (name: string): string | undefined =>
    Object.hasOwn(process.env, name) ? process.env[name] : undefined,
};
