import { join, resolve } from 'node:path';
import { createNodeEnv } from '../../env/node/create-node-env.ts';
import { cleanUp } from '../../zookeeper/server/toolkit/cleanup.ts';
import { shortDate } from '../../zookeeper/server/toolkit/txn-text.ts';
import { CliError, runCommand } from '../common/failure.ts';
import { loadZooCfg } from '../common/load-zoo-cfg.ts';
import { defaultConfigDir } from '../common/zookeeper-config-dir.ts';
import { parseJavaInt } from '../zk-shell/command.ts';

const USAGE = [
  'Usage:',
  'PurgeTxnLog dataLogDir [snapDir] -n count',
  '',
  'Deletes old snapshots and the transaction logs that only they need. The server may be running.',
  '  dataLogDir    Where the transaction logs are. Omit both directories if there is a zoo.cfg.',
  '  snapDir       Where the snapshots are. Default: dataLogDir.',
  '  -n count      How many of the newest snapshots stay. At least 3.',
  '  --config DIR  The directory of zoo.cfg, as the first argument. Default: $ZOOCFGDIR or conf.',
  '',
  'Example: zkCleanup.sh /var/lib/zookeeper -n 5',
].join('\n');
const MIN_COUNT = 3;

function refuse(text: string): never {
  throw new CliError(text === '' ? USAGE : `${text}\n${USAGE}`);
}

const env = createNodeEnv({ logLevel: 'error' });

/**
 * Returns the directories in zoo.cfg, if it exists. The log directory comes first, as PurgeTxnLog expects.
 */
function configuredDirectories(configDir: string): string[] {
  const path = resolve(configDir, process.env['ZOOCFG'] ?? 'zoo.cfg');
  if (env.disk.stat(path)?.kind !== 'file') return [];
  const { dataDir, dataLogDir } = loadZooCfg(env.disk, path).options;
  return dataLogDir === undefined ? [dataDir] : [dataLogDir, dataDir];
}

/** `zkCleanup.sh`: removes snapshots and logs that a server no longer needs. */
export const finished = runCommand(async () => {
  const args = process.argv.slice(2);
  // The installed zoo.cfg must not add directories to those on the command line.
  let configDir = args[0] === '-n' ? defaultConfigDir(env.disk) : (process.env['ZOOCFGDIR'] ?? 'conf');
  if (args[0] === '--config') {
    configDir = args[1] ?? refuse('');
    args.splice(0, 2);
  }
  const given = [...configuredDirectories(configDir), ...args];
  if (given.length < 3 || given.length > 4 || given.at(-2) !== '-n') refuse('');
  const count = parseJavaInt(given.at(-1));
  if (count === undefined) refuse(`-n ${given.at(-1)}: specify a whole number of snapshots`);
  if (count < MIN_COUNT) refuse(`-n ${count}: keep at least ${MIN_COUNT} snapshots`);
  const directories = given.slice(0, -2);
  for (const directory of directories) {
    if (env.disk.stat(join(directory, 'version-2'))?.kind !== 'directory') {
      refuse(`Path '${resolve(directory)}' does not exist, or has no version-2 in it. `);
    }
  }
  const [dataLogDir = '', dataDir = dataLogDir] = directories;
  for (const path of await cleanUp(env, { dataDir, dataLogDir }, count)) {
    console.log(`Removing file: ${shortDate(env.clock.nowMs())}\t${path}`);
  }
  return 0;
});
