import { realpath } from 'node:fs/promises';
import { basename, delimiter, isAbsolute, join } from 'node:path';

type Launch = Pick<NodeJS.Process, 'argv' | 'execPath' | 'env'>;

const NAME = 'streamkeeper';

/** The words that run this installation's `streamkeeper` command in another terminal, from any directory. */
export async function ownCommand({ argv, execPath, env }: Launch): Promise<string[]> {
  const [, script = ''] = argv;
  const launcher = (await resolved(script)) ?? script;
  // A container image has its own start program, and the command on PATH.
  if (basename(launcher) !== NAME) return [NAME];
  // npm and npx add their directories to PATH only for their child.
  const directories = (env['PATH'] ?? '')
    .split(delimiter)
    .filter((directory) => isAbsolute(directory) && !directory.endsWith(join('node_modules', '.bin')));
  if ((await findIn(directories, NAME)) === launcher) return [NAME];
  const runtime = basename(execPath);
  return [(await findIn(directories, runtime)) === execPath ? runtime : execPath, launcher];
}

async function findIn(directories: readonly string[], name: string): Promise<string | undefined> {
  for (const directory of directories) {
    const found = await resolved(join(directory, name));
    if (found !== undefined) return found;
  }
  return undefined;
}

/** Undefined for a missing or inaccessible file, which a shell skips too. */
function resolved(path: string): Promise<string | undefined> {
  return realpath(path).catch(() => undefined);
}
