import type { Disk } from '../../env/disk.ts';
import { INVISIBLE_ADVICE, PATH_ADVICE } from '../../security/trailing-comments.ts';
import { ZooKeeperConfigError } from '../../zookeeper/server/config/config.ts';
import { uncommentedZooCfg } from '../../zookeeper/server/config/config-comments.ts';
import {
  loadServerConfig,
  type ServerConfigFile,
  type SystemProperties,
} from '../../zookeeper/server/config/config-file.ts';
import { expandHome } from './home-paths.ts';

/** Like `loadServerConfig`, but expands `~/`, and an error also names the file's invisible characters, its likely cause. */
export function loadZooCfg(
  disk: Pick<Disk, 'readFile' | 'stat'>,
  path: string,
  properties?: SystemProperties,
  isOptional?: (name: string, value: string) => boolean,
): ServerConfigFile {
  // A pipe can be read only once.
  let content: Buffer | undefined;
  const readFile: Disk['readFile'] = (file) => {
    if (file !== path) return disk.readFile(file);
    content ??= disk.readFile(file);
    return content;
  };
  try {
    return loadServerConfig({ readFile }, path, properties, isOptional, (directory) =>
      expandHome(disk, directory),
    );
  } catch (cause) {
    if (!(cause instanceof ZooKeeperConfigError) || content === undefined) throw cause;
    const found = uncommentedZooCfg(content, path).warnings.filter((text) => text.endsWith(INVISIBLE_ADVICE));
    if (found.length === 0 || cause.message.includes(PATH_ADVICE)) throw cause;
    throw new ZooKeeperConfigError(`${cause.message}. First correct ${found.join('; ')}`, { cause });
  }
}
