/** Detects whether the new servers have written, after which a conversion cannot be undone. */

import { createHash } from 'node:crypto';
import { join } from 'node:path';
import type { Disk } from '../../env/disk.ts';
import { METADATA_LOG, parseDirectoryName } from '../../kafka/log/common/directory-names.ts';
import { LEADER_EPOCH_CHECKPOINT } from '../../kafka/log/common/file-names.ts';
import type { Journal } from './journal.ts';
import { readOwner } from './node-files.ts';

function namesIn(disk: Disk, directory: string): string[] {
  return disk.stat(directory)?.kind === 'directory' ? disk.list(directory) : [];
}

/** Covers the segments and leader epochs of all partitions, KRaft's records, and ZooKeeper's transactions. */
export function dataDigest(
  disk: Disk,
  { logDirs, controllerDirs = [], newZooKeeper }: Journal,
  progress: (text: string) => void,
): string {
  const hash = createHash('sha256');
  const addSizes = (label: string, directory: string, pattern: RegExp): void => {
    for (const name of namesIn(disk, directory).filter((each) => pattern.test(each))) {
      const size = disk.stat(join(directory, name))?.size;
      if (size !== 0) hash.update(`${label}/${name} ${size}\n`);
    }
  };
  for (const logDir of logDirs) {
    const names = disk.list(logDir).filter((name) => parseDirectoryName(name)?.kind === 'current');
    for (const [index, name] of names.entries()) {
      progress(`listing the segments in ${logDir}: ${index + 1} of ${names.length}`);
      const path = join(logDir, name);
      addSizes(path, path, /\.(log|checkpoint)$/);
      if (name === METADATA_LOG || disk.stat(path)?.kind !== 'directory') continue;
      const epochs = join(path, LEADER_EPOCH_CHECKPOINT);
      if (disk.stat(epochs) !== undefined) hash.update(disk.readFile(epochs));
    }
  }
  for (const directory of controllerDirs) addSizes(directory, join(directory, METADATA_LOG), /\.log$/);
  if (newZooKeeper !== undefined) {
    const { staging, path } = newZooKeeper;
    addSizes('zookeeper', join(disk.stat(staging) ? staging : path, 'version-2'), /^log\./);
  }
  return hash.digest('hex');
}

/** Whether another conversion has changed the directories since, so that this journal's steps are outdated. */
export function isSuperseded(disk: Disk, { phase, direction, logDirs, activate }: Journal): boolean {
  const [source, target] = direction === 'to-kraft' ? ['0', '1'] : ['1', '0'];
  return logDirs.some((logDir) => {
    const version = readOwner(disk, logDir)?.version;
    if (phase === 'fencing') return version === target;
    if (phase === 'applied') return (version ?? target) !== target;
    if (direction === 'from-kraft') return version === source;
    // The fence of a later from-kraft.
    const fence = join(logDir, METADATA_LOG);
    return disk.stat(fence)?.kind === 'file' && !activate.some(({ path }) => path === fence);
  });
}
