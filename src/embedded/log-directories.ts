/** Finds the log directories of the brokers that `start` runs on a data directory. */
import { resolve } from 'node:path';
import type { Disk } from '../env/disk.ts';
import { parsePropertiesFile } from '../storage/properties.ts';
import { StartError } from './common/start-error.ts';

/** The search for additional brokers skips this many missing directories in a row, such as replaced disks. */
const MAX_MISSING_BROKERS = 2;

const suffixOf = (index: number): string => (index === 0 ? '' : `-${index}`);

/** Undefined unless `path` is a readable log directory. The broker itself reports a failed disk. */
function ownerOf(disk: Disk, path: string): { cluster: unknown; broker: unknown } | undefined {
  const file = `${path}/meta.properties`;
  try {
    const values = new Map(
      parsePropertiesFile(disk.readFile(file), file).map(({ key, value }) => [key, value]),
    );
    return { cluster: values.get('cluster.id'), broker: values.get('broker.id') };
  } catch {
    return undefined;
  }
}

const isLogDir = (disk: Disk, path: string): boolean => ownerOf(disk, path) !== undefined;

/** The directories that a `log.dirs` of the first broker gives the broker `index`. */
function splitLogDirs(setting: string, index: number): string[] {
  const paths = setting.split(',').map((path) => path.trim());
  return paths.flatMap((path) => (path === '' ? [] : resolve(`${path}${suffixOf(index)}`)));
}

/**
 * The default log directories of the broker `index`: `DATA/kafka` or `DATA/kafka-INDEX`. Older data lies in
 * the directories that result from splitting that path at its commas, and stays there.
 */
export function defaultLogDirs(disk: Disk, directory: string, index: number): string[] {
  const inside = `${directory}/kafka${suffixOf(index)}`;
  if (!directory.includes(',')) return [inside];
  const split = splitLogDirs(`${directory}/kafka`, index);
  const missing = split.filter((path) => !isLogDir(disk, path));
  if (missing.length === 0) return split;
  // The directory before the first comma may belong to another data directory.
  const isNew = missing.length === split.length || disk.stat(directory) === undefined;
  if (isNew || disk.stat(inside) !== undefined) return [inside];
  throw new StartError(
    `an earlier release split ${inside} at its commas into ${split.join(' and ')}, but there are no logs in ` +
      `${missing.join(' and ')}: run the command in the working directory that was used then. To start without ` +
      `those logs, create ${inside}`,
  );
}

/** Like {@link defaultLogDirs}, for a `log.dirs` setting. Returns undefined if it names other directories. */
export function logDirsInData(
  disk: Disk,
  directory: string,
  setting = `${directory}/kafka`,
): string[] | undefined {
  const match =
    setting.startsWith(directory) && /^\/kafka(?:-([1-9]\d*))?$/.exec(setting.slice(directory.length));
  return match ? defaultLogDirs(disk, directory, Number(match[1] ?? 0)) : undefined;
}

/** The existing log directories of the broker `index`. `setting` is the first broker's `log.dirs`. */
function storedLogDirs(disk: Disk, setting: string, index: number): string[] {
  const candidates = new Set([resolve(`${setting}${suffixOf(index)}`), ...splitLogDirs(setting, index)]);
  return [...candidates].filter((path) => isLogDir(disk, path));
}

/**
 * The log directories that `streamkeeper start --brokers N` has created for each broker after the first.
 * `setting` is the first broker's `log.dirs`.
 */
export function additionalLogDirs(disk: Disk, setting: string): string[][] {
  const [first] = storedLogDirs(disk, setting, 0).map((path) => ownerOf(disk, path));
  // Excludes a copy of the first broker's directory, and the directory of another cluster.
  const isOfAdditionalBroker = (path: string): boolean => {
    const { cluster, broker } = ownerOf(disk, path) ?? {};
    return first === undefined || (cluster === first.cluster && broker !== first.broker);
  };
  const found: string[][] = [];
  for (let index = 1; index <= found.length + 1 + MAX_MISSING_BROKERS; index++) {
    const logDirs = storedLogDirs(disk, setting, index).filter(isOfAdditionalBroker);
    if (logDirs.length === 0) continue;
    while (found.length < index - 1) found.push([]);
    found.push(logDirs);
  }
  return found;
}
