import { homedir } from 'node:os';
import { join } from 'node:path';

/** The absolute form of a path below the user's home directory. */
export function inHomeDirectory(path: string): string {
  return join(homedir(), path);
}
