import { absolutePath, commandDirectories, rootOnlyPart } from '../../env/node/installation.ts';
import { parsePropertiesFile } from '../../storage/properties.ts';
import { CliError } from '../common/failure.ts';
import { START_SCRIPTS, STATE_DIRECTORY, unitFile } from '../process/unit-file.ts';
import { type CommonFlags, EXIT, type SubcommandContext, UsageError } from './subcommand.ts';

interface UnitFlags extends CommonFlags {
  readonly user: string;
}

const DATA_KEYS: readonly string[] = ['dataDir', 'dataLogDir', 'log.dirs', 'log.dir', 'metadata.log.dir'];

/** The `systemd-unit` subcommand. */
export async function printUnit({ env, output, args, flags }: SubcommandContext<UnitFlags>): Promise<number> {
  const { user } = flags;
  const [kind, given = ''] = args;
  if (process.platform !== 'linux')
    throw new CliError('systemd needs Linux: run this on the host of the server');
  if (!/^\w[\w.@-]*$/.test(user)) throw new UsageError(`'${user}' is not a user name`);
  if (env.disk.stat(given)?.kind !== 'file') throw new UsageError(`${given}: no such file`);
  const server = kind === 'kafka' ? 'kafka' : 'zookeeper';
  const file = absolutePath(given);
  const directories = commandDirectories(START_SCRIPTS[server]);

  const closed = user === 'root' ? [] : [...directories, file].flatMap((path) => rootOnlyPart(path) ?? []);
  for (const path of new Set(closed))
    output.warn(`only root can read ${path}, so the service cannot start as ${user}`);
  for (const { key, value } of parsePropertiesFile(env.disk.readFile(file), file)) {
    if (!DATA_KEYS.includes(key) || value.split(',').every((path) => /^\s*(\/|\$\{)/.test(path))) continue;
    const start = value.startsWith('~/') ? `the home directory of ${user}` : STATE_DIRECTORY;
    output.warn(
      `for the service, ${key}=${value} starts at ${start}: to keep existing data, give its full path`,
    );
  }
  output.raw(unitFile({ server, file, user, directories }));
  return EXIT.ok;
}
