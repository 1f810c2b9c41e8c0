/** Where this installation is. The paths keep their symbolic links, so that they stay valid after an upgrade. */
import { existsSync, readlinkSync, realpathSync, statSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';

function isSameFile(one: string | undefined, other: string): one is string {
  return one !== undefined && existsSync(one) && realpathSync(one) === realpathSync(other);
}

/** An absolute path that starts at the shell's working directory, whose links `process.cwd()` has resolved. */
export function absolutePath(path: string): string {
  const shown = process.env['PWD'];
  const typed = resolve(shown ?? '.', path);
  return isSameFile(typed, path) ? typed : resolve(path);
}

/** The directories that a `PATH` needs to run `script`, another command of this installation. */
export function commandDirectories(script: string): string[] {
  const running = process.argv[1] ?? '';
  // The archive's commands set this variable, and find their own Node.
  const calledAs = process.env['STREAMKEEPER_CALLED_AS'];
  const isArchive = isSameFile(calledAs, running);
  const wanted = join(dirname(realpathSync(running)), script);
  let command = absolutePath(isArchive ? calledAs : running);
  while (!isSameFile(join(dirname(command), script), wanted))
    command = resolve(dirname(command), readlinkSync(command));
  return isArchive ? [dirname(command)] : [dirname(command), dirname(process.execPath)];
}

/** The file, or a directory above it, to which only root has access. */
export function rootOnlyPart(path: string): string | undefined {
  for (let part = realpathSync(path); part !== dirname(part); part = dirname(part)) {
    const { uid, gid, mode } = statSync(part);
    if (uid === 0 && gid === 0 && (mode & 0o005) === 0) return part;
  }
  return undefined;
}
