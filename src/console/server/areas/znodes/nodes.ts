import { hex } from '../../../../base/hex.ts';
import type { ZooKeeperOperations } from '../../../../clients/zookeeper/core/zookeeper-client.ts';
import { isZooKeeperError } from '../../../../clients/zookeeper/core/zookeeper-error.ts';
import { holdsSecrets } from '../../../../kafka/zk/znodes/node-acls.ts';
import type { ACL, Stat } from '../../../../wire/zookeeper/data.ts';
import type { ZnodeAclEntry, ZnodeStat } from '../../../api/znodes.ts';

/** The tree as one call sees it. */
export interface Tree {
  readonly zk: ZooKeeperOperations;
  /** Empty without one. */
  readonly chroot: string;
}

/** Why a read has given nothing. */
export type Missing = 'absent' | 'denied';

export async function orMissing<T>(reading: Promise<T | null>): Promise<T | Missing> {
  try {
    return (await reading) ?? 'absent';
  } catch (error) {
    if (isZooKeeperError(error, 'NONODE')) return 'absent';
    if (isZooKeeperError(error, 'NOAUTH')) return 'denied';
    throw error;
  }
}

export function stampOf(stat: Stat | Missing): string {
  return typeof stat === 'string' ? stat : `${stat.mzxid}/${stat.pzxid}/${stat.aversion}`;
}

export function shownStat(stat: Stat): ZnodeStat {
  return {
    czxid: hex(stat.czxid),
    mzxid: hex(stat.mzxid),
    pzxid: hex(stat.pzxid),
    ctime: Number(stat.ctime),
    mtime: Number(stat.mtime),
    version: stat.version,
    cversion: stat.cversion,
    aversion: stat.aversion,
    ephemeralOwner: stat.ephemeralOwner === 0n ? null : hex(stat.ephemeralOwner),
    dataLength: stat.dataLength,
    numChildren: stat.numChildren,
  };
}

/** The hash of a digest has no salt: who has it can try passwords at leisure. */
export function shownAcl(acl: readonly ACL[], withSecrets = false): ZnodeAclEntry[] {
  return acl.map(({ perms, id: { scheme, id } }) => ({
    scheme: scheme ?? '',
    id: scheme === 'digest' && !withSecrets ? (id ?? '').replace(/:.*/s, ':x') : (id ?? ''),
    perms,
  }));
}

/** Each way to read a path as a root and a path below it, the shortest root first. */
export function* splitsOf(path: string): Generator<{ root: string; below: string }> {
  for (let at = 0; at >= 0; at = path.indexOf('/', at + 1))
    yield { root: path.slice(0, at), below: path.slice(at) };
}

/** By the path alone, wherever a cluster's root may be: what is left of a cluster holds secrets too. */
export function isSecret({ chroot }: Tree, path: string, data: Buffer | null): boolean {
  return (
    data !== null && data.length > 0 && [...splitsOf(chroot + path)].some(({ below }) => holdsSecrets(below))
  );
}
