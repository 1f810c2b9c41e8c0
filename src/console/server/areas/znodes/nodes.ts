import { isUtf8 } from 'node:buffer';
import { hex } from '../../../../base/hex.ts';
import type { ZooKeeperOperations } from '../../../../clients/zookeeper/core/zookeeper-client.ts';
import { isZooKeeperError } from '../../../../clients/zookeeper/core/zookeeper-error.ts';
import { holdsSecrets } from '../../../../kafka/zk/znodes/node-acls.ts';
import { shownSettings } from '../../../../security/secret-settings.ts';
import type { ACL, Stat } from '../../../../wire/zookeeper/data.ts';
import type { ZnodeAclEntry, ZnodeStat } from '../../../api/znodes.ts';

/** One call's view of the znode tree. */
export interface Tree {
  readonly zk: ZooKeeperOperations;
  /** Empty if there is no chroot. */
  readonly chroot: string;
}

/** The reason why a read returned nothing. */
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

/**
 * Hides digest hashes unless `withSecrets` is set. They are unsalted, so they allow offline password
 * guessing.
 */
export function shownAcl(acl: readonly ACL[], withSecrets = false): ZnodeAclEntry[] {
  return acl.map(({ perms, id: { scheme, id } }) => ({
    scheme: scheme ?? '',
    id: scheme === 'digest' && !withSecrets ? (id ?? '').replace(/:.*/s, ':x') : (id ?? ''),
    perms,
  }));
}

/** Yields every split of a path into a root and a remainder, shortest root first. */
export function* splitsOf(path: string): Generator<{ root: string; below: string }> {
  for (let at = 0; at >= 0; at = path.indexOf('/', at + 1))
    yield { root: path.slice(0, at), below: path.slice(at) };
}

/**
 * Decides by path alone, under any possible Kafka root, because the remains of a deleted cluster also hold
 * secrets.
 */
export function isSecret({ chroot }: Tree, path: string, data: Buffer | null): boolean {
  return (
    data !== null && data.length > 0 && [...splitsOf(chroot + path)].some(({ below }) => holdsSecrets(below))
  );
}

/** Hides the passwords in an application's znode. Returns `data` itself if it has none. */
export function withoutPasswords(path: string, data: Buffer | null): Buffer | null {
  if (data === null) return null;
  const encoding = isUtf8(data) ? 'utf8' : 'latin1';
  const text = data.toString(encoding);
  const shown = shownSettings(text, path.slice(path.lastIndexOf('/') + 1));
  return shown === text ? data : Buffer.from(shown, encoding);
}
