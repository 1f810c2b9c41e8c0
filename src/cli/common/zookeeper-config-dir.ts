import { join, resolve } from 'node:path';
import type { Disk } from '../../env/disk.ts';
import { realPath } from '../../env/node/real-path.ts';
import { SHELL_FILES } from './shell-files.ts';

/**
 * The configuration directory if `--config` is not given: `$ZOOCFGDIR`, else `conf` in the working directory, else the
 * `conf` next to `bin`, where Apache's scripts look. The `conf` of another installation comes last.
 */
export function defaultConfigDir(disk: Disk, givenFile?: string): string {
  const named = process.env['ZOOCFGDIR'];
  if (named !== undefined) return named;
  const has = (directory: string, name: string) => disk.stat(join(directory, name)) !== undefined;
  if (givenFile !== undefined && disk.stat(givenFile) !== undefined) return 'conf';
  const file = givenFile ?? process.env['ZOOCFG'] ?? 'zoo.cfg';
  const installed = configDirOf(process.argv[1] ?? '');
  if (!has(installed, file)) return 'conf';
  const isInOtherInstallation = has('bin', 'zkServer.sh') && configDirOf('bin/zkServer.sh') !== installed;
  if (isInOtherInstallation) return installed;
  // A shell file can choose another configuration file.
  return [file, ...SHELL_FILES].some((name) => has('conf', name)) ? 'conf' : installed;
}

function configDirOf(script: string): string {
  return resolve(realPath(script), '../../conf');
}
