import { join } from 'node:path';
import type { Disk } from '../../env/disk.ts';
import { StartError } from './start-error.ts';

/**
 * Path of the file that marks a data directory as secured. It is kept outside the secrets directory, so that
 * deleting the secrets does not disable security.
 */
export function markPath(directory: string): string {
  return join(directory, 'secured.json');
}

/** Throws if a secured data directory is started without security. */
export function refuseSecured(disk: Disk, directory: string): void {
  if (disk.stat(markPath(directory)) === undefined) return;
  throw new StartError(
    `${directory} holds the data of a secured cluster, which would start without access control: add --secure (in a program: security), ` +
      'or choose another directory with --data',
  );
}
