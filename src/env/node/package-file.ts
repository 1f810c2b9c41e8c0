import { readFile } from 'node:fs/promises';
import { join, sep } from 'node:path';
import { fileURLToPath } from 'node:url';

/** The path of a build output under `dist`, whether this code runs bundled or unbundled. */
export function builtPath(name: string): string {
  const own = fileURLToPath(import.meta.url);
  return join(own.slice(0, own.lastIndexOf(`${sep}dist${sep}`)), 'dist', name);
}

export function readBuilt(name: string): Promise<Buffer> {
  return readFile(builtPath(name));
}
