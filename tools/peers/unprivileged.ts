import { chownSync, mkdtempSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { run } from './process.ts';

const isRoot = process.getuid?.() === 0;
/** The id of the user `nobody` and of its group. */
const NOBODY = 65_534;

/** The command for a program that refuses to run as root. `setpriv` replaces itself, so the process id is the program's. */
export function unprivileged(program: string, args: readonly string[]): [string, string[]] {
  if (!isRoot) return [program, [...args]];
  return ['setpriv', [`--reuid=${NOBODY}`, `--regid=${NOBODY}`, '--clear-groups', program, ...args]];
}

/** A temporary directory for such a program. A workspace may be in a directory that its user cannot enter. */
export function unprivilegedDirectory(name: string): string {
  const directory = mkdtempSync(join(tmpdir(), `streamkeeper-${name}-`));
  if (isRoot) chownSync(directory, NOBODY, NOBODY);
  return directory;
}

/** Makes that user the owner of a directory and its content. */
export async function giveToUnprivileged(directory: string): Promise<void> {
  if (isRoot) await run('chown', ['-R', `${NOBODY}:${NOBODY}`, directory]);
}
