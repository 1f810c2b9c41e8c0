/** The directories of a node that runs from a KRaft configuration. */
import { join } from 'node:path';
import type { Disk } from '../../env/disk.ts';
import type { Env } from '../../env/env.ts';
import type { KraftNode } from '../../kafka/config/kraft-config.ts';
import { INNER_ZOOKEEPER, METADATA_LOG, parseDirectoryName } from '../../kafka/log/common/directory-names.ts';
import { describeDiskError, isDiskError } from '../../kafka/log/common/log-error.ts';
import {
  KRAFT_FENCE,
  kraftDataError,
  type MetaProperties,
  MetaPropertiesError,
  readMetaProperties,
  writeMetaProperties,
} from '../../kafka/log/meta-properties.ts';
import { replaceFile } from '../../storage/replace-file.ts';

export interface NodeDirectories {
  /** The data directory of the inner ZooKeeper. It does not exist before the node is formatted. */
  readonly zookeeperDir: string;
  /** Undefined before the node is formatted. */
  readonly clusterId: string | undefined;
  readonly formatted: readonly string[];
  /** Excludes the directories that cannot be read. */
  readonly unformatted: readonly string[];
}

/** Finds the data of the inner ZooKeeper in any log directory, because the order of `log.dirs` may change. */
export function findInnerZooKeeper(disk: Disk, logDirs: readonly string[]): string | undefined {
  const found = logDirs.map((logDir) => join(logDir, INNER_ZOOKEEPER)).filter((path) => disk.stat(path));
  if (found.length <= 1) return found[0];
  throw new MetaPropertiesError(
    `${found.join(' and ')} hold the metadata of different nodes: list the directories of one node in log.dirs`,
  );
}

/** Changes nothing. Throws MetaPropertiesError if the directories hold data that this node must not use. */
export function inspectDirectories({ disk, log }: Env, { config, directories }: KraftNode): NodeDirectories {
  const metas = new Map<string, MetaProperties | undefined>();
  for (const directory of directories) {
    try {
      const meta = readMetaProperties(disk, directory);
      if (disk.stat(join(directory, METADATA_LOG))?.kind === 'directory') throw kraftDataError(directory);
      metas.set(directory, meta);
    } catch (error) {
      // The broker starts with a failed log directory offline, as long as another one has the metadata.
      if (!isDiskError(error) || directory === config.logDirectories[0]) throw error;
      log.warn(`cannot read ${directory}: ${describeDiskError(error)}`);
    }
  }
  const readable = [...metas.keys()];
  const formatted = readable.filter((directory) => metas.get(directory) !== undefined);
  const logDirs = config.logDirectories.filter((directory) => metas.has(directory));
  const found = findInnerZooKeeper(disk, logDirs);
  const used = formatted[0] ?? logDirs.find((directory) => hasLogs(disk, directory));
  if (found === undefined && used !== undefined) {
    throw new MetaPropertiesError(
      `${used} belongs to a broker, but no log directory has its metadata (${INNER_ZOOKEEPER}). If that broker used ` +
        'a ZooKeeper server, start it with zookeeper.connect instead of process.roles. Otherwise, restore the ' +
        'missing log directory, or use another log.dirs',
    );
  }
  const clusterId = metas.get(formatted[0] ?? '')?.clusterId;
  for (const [directory, meta] of metas) {
    if (meta === undefined || (meta.brokerId === config.brokerId && meta.clusterId === clusterId)) continue;
    throw new MetaPropertiesError(
      `${directory} belongs to node ${meta.brokerId} of cluster ${meta.clusterId}, not to node ${config.brokerId} ` +
        `of cluster ${clusterId}: check node.id, or use another log.dirs`,
    );
  }
  return {
    zookeeperDir: found ?? join(logDirs[0] ?? '', INNER_ZOOKEEPER),
    clusterId,
    formatted,
    unformatted: readable.filter((directory) => !formatted.includes(directory)),
  };
}

function hasLogs(disk: Disk, directory: string): boolean {
  if (disk.stat(directory)?.kind !== 'directory') return false;
  return disk.list(directory).some((name) => name !== METADATA_LOG && parseDirectoryName(name) !== undefined);
}

/** Keeps Apache Kafka 4 from starting on a directory. It would find no metadata, and delete the logs as strays. */
export function fenceDirectory(disk: Disk, directory: string): void {
  const path = join(directory, METADATA_LOG);
  if (disk.stat(path) !== undefined) return;
  disk.makeDirectory(directory);
  replaceFile(disk, path, KRAFT_FENCE);
}

export function formatDirectory(env: Env, node: KraftNode, directory: string, clusterId: string): void {
  fenceDirectory(env.disk, directory);
  writeMetaProperties(env.disk, env.clock, directory, { clusterId, brokerId: node.config.brokerId });
}
