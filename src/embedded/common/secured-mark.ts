import { join } from 'node:path';
import type { Disk } from '../../env/disk.ts';
import { StartError } from './start-error.ts';

/** Stands in a data directory from its first secured start on. Beside the secrets, so that removing those opens nothing. */
export function markPath(directory: string): string {
  return join(directory, 'secured.json');
}

/** For a start without security. */
export function refuseSecured(disk: Disk, directory: string): void {
  if (disk.stat(markPath(directory)) === undefined) return;
  throw new StartError(
    `${directory} is the data of secured servers, and would be open to everybody: add --secure (in a program: security), ` +
      'or choose another with --data',
  );
}
