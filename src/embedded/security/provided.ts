/**
 * The users and ACLs that earlier starts stored in ZooKeeper, as recorded in secured.json. Contains no
 * secrets.
 */
import { parseJson } from '../../base/json.ts';
import type { Disk } from '../../env/disk.ts';
import { type StoredAcl, storedAclOf } from '../../kafka/server/startup/provision.ts';
import { textOfFile } from '../../storage/text-file.ts';
import { markPath } from '../common/secured-mark.ts';
import { StartError } from '../common/start-error.ts';
import { USER_NAME } from './plan.ts';
import { writePrivateFile } from './security-files.ts';

export interface Provided {
  /** The cluster that the other fields apply to. */
  readonly clusterId: string | null;
  readonly users: readonly string[];
  readonly acls: readonly StoredAcl[];
}

export const NOTHING_PROVIDED: Provided = { clusterId: null, users: [], acls: [] };

/** Returns undefined if the directory is not secured. */
export function readProvided(disk: Disk, directory: string): Provided | undefined {
  const path = markPath(directory);
  if (disk.stat(path) === undefined) return undefined;
  const provided = parse(textOfFile(disk.readFile(path)));
  if (provided !== undefined) return provided;
  throw new StartError(
    `${path} is damaged: restore it, or remove it and review the ACLs and users after startup`,
  );
}

function parse(text: string): Provided | undefined {
  try {
    // The cast is validated below: malformed content fails the check or throws.
    const { clusterId, users, acls: given } = parseJson(text) as Provided;
    const acls = given.map((acl) => storedAclOf({ ...acl })).filter((acl) => typeof acl !== 'string');
    const isWhole =
      acls.length === given.length && users.every((name) => typeof name === 'string' && USER_NAME.test(name));
    return isWhole ? { clusterId, users, acls } : undefined;
  } catch {
    return undefined;
  }
}

export function writeProvided(disk: Disk, directory: string, provided: Provided): void {
  writePrivateFile(disk, markPath(directory), `${JSON.stringify(provided, null, 1)}\n`);
}
