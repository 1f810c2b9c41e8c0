/** Data directories that start with `~/` in a server's configuration file. */
import { ConfigError } from '../../base/config-keys/config-error.ts';
import type { Disk } from '../../env/disk.ts';
import { inHomeDirectory } from '../../env/node/home-directory.ts';

const LOG_DIRECTORY_KEYS: readonly string[] = ['log.dirs', 'log.dir', 'metadata.log.dir'];

/** Apache's servers create a directory named `~` instead. If the path exists in that sense, it has the data. */
export function expandHome(disk: Pick<Disk, 'stat'>, path: string): string {
  return path.startsWith('~/') && disk.stat(path) === undefined ? inHomeDirectory(path.slice(2)) : path;
}

/** The value of a broker setting, with the home directory in the paths of its log directories. */
export function expandLogDirs(disk: Pick<Disk, 'stat'>, key: string, value: string): string {
  if (!LOG_DIRECTORY_KEYS.includes(key)) return value;
  return value.replaceAll(/(?<=(?:^|,)\s*)~\/[^,]*/g, (path) => {
    const expanded = expandHome(disk, path.trim());
    if (!expanded.includes(',')) return expanded;
    throw new ConfigError(`${key} cannot express ${expanded}, which has a comma: use another directory`, key);
  });
}
