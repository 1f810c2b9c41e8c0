import { spawnSync } from 'node:child_process';
import { win32 } from 'node:path';

/** The owner of each file, the system and the administrators. Unlike their names, the SIDs are the same in all languages. */
const TRUSTED = ['S-1-3-4', 'S-1-5-18', 'S-1-5-32-544'];

/**
 * Windows ignores modes. This gives a directory the equivalent of mode 0700, which its content inherits. Returns the
 * reason if it fails.
 */
export function restrictToOwner(directory: string, run = spawnSync): string | undefined {
  const program = win32.join(process.env['SystemRoot'] ?? 'C:\\Windows', 'System32', 'icacls.exe');
  const grants = TRUSTED.map((sid) => `*${sid}:(OI)(CI)F`);
  const args = [win32.resolve(directory), '/inheritance:r', '/grant:r', ...grants];
  const { error, status, stderr } = run(program, args, { encoding: 'utf8', windowsHide: true });
  return status === 0 ? undefined : (error?.message ?? `icacls exited with ${status}: ${stderr.trim()}`);
}
