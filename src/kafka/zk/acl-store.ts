import { MalformedError } from '../../base/malformed-error.ts';
import {
  type AclEntry,
  concrete,
  PATTERN_TYPES,
  RESOURCE_TYPES,
  type ResourcePattern,
} from '../../wire/kafka/acl.ts';
import { ensurePath } from './paths.ts';
import { isZooKeeperError, MAX_ZNODE_BYTES, type Znode, type ZooKeeperOp } from './port.ts';
import type { ZkConnection } from './zk-connection.ts';
import {
  aclChangePrefix,
  aclChangesPaths,
  aclPath,
  aclTypePath,
  decodeAcls,
  encodeAclChange,
  encodeAcls,
} from './znodes/acl.ts';

/** The contents of a resource pattern's znode. */
export interface StoredAcls {
  readonly entries: readonly AclEntry[];
  /** Undefined if the znode does not exist. */
  readonly version?: number;
  /** The reason that the znode is unreadable. */
  readonly damage?: string;
}

/** A pattern's entries do not fit in a znode. */
export class TooManyAclsError extends Error {
  override name = 'TooManyAclsError';
}

const NO_NODE: StoredAcls = { entries: [] };

const FOLDERS = concrete(PATTERN_TYPES).flatMap((patternType) =>
  concrete(RESOURCE_TYPES).map((resourceType) => ({ patternType, resourceType })),
);

/**
 * Stores ACLs and their change notifications in the format of `kafka.security.authorizer.AclAuthorizer`
 * (3.9).
 */
export class AclStore {
  readonly #zk: ZkConnection;

  constructor(zk: ZkConnection) {
    this.#zk = zk;
  }

  async ensurePaths(): Promise<void> {
    const folders = FOLDERS.map(({ patternType, resourceType }) => aclTypePath(patternType, resourceType));
    await Promise.all(
      [...folders, ...Object.values(aclChangesPaths)].map((path) => ensurePath(this.#zk, path)),
    );
  }

  /** Lists all patterns that have a znode. */
  async patterns(): Promise<ResourcePattern[]> {
    const lists = FOLDERS.map(async ({ patternType, resourceType }) => {
      const path = aclTypePath(patternType, resourceType);
      const names = await this.#zk.run((session) => session.getChildren(path));
      return names.map((resourceName) => ({ resourceType, resourceName, patternType }));
    });
    return (await Promise.all(lists)).flat();
  }

  async read(pattern: ResourcePattern): Promise<StoredAcls> {
    const path = aclPath(pattern);
    let node: Znode;
    try {
      node = await this.#zk.run((session) => session.getData(path));
    } catch (error) {
      // An invalid path has no znode.
      if (isZooKeeperError(error, 'NONODE') || isZooKeeperError(error, 'BADARGUMENTS')) return NO_NODE;
      if (isZooKeeperError(error, 'NOAUTH')) return { entries: [], version: -1, damage: error.message };
      throw error;
    }
    const { version } = node.stat;
    try {
      return { entries: decodeAcls(path, node.data), version };
    } catch (error) {
      if (!(error instanceof MalformedError)) throw error;
      return { entries: [], version, damage: error.message };
    }
  }

  /**
   * Replaces a pattern's entries; returns false if its znode is no longer at `version`. The change
   * notification is in the same transaction. Apache's broker writes it afterwards, so a crash in between
   * hides the change from other brokers.
   */
  async write(
    pattern: ResourcePattern,
    entries: readonly AclEntry[],
    version: number | undefined,
  ): Promise<boolean> {
    const path = aclPath(pattern);
    const [data, change] = [encodeAcls(entries), encodeAclChange(pattern)];
    if (entries.length > 0 && data.length + 2 * change.length > MAX_ZNODE_BYTES) {
      throw new TooManyAclsError(
        `${entries.length} ACLs of one resource do not fit into a znode of ${MAX_ZNODE_BYTES} bytes: spread them over prefixes, or remove some.`,
      );
    }
    let write: ZooKeeperOp;
    if (version === undefined) write = { op: 'create', path, data, mode: 'persistent' };
    else
      write = entries.length > 0 ? { op: 'setData', path, data, version } : { op: 'delete', path, version };
    const notificationPath = `${aclChangesPaths[pattern.patternType]}/${aclChangePrefix}`;
    return this.#attempt([
      write,
      { op: 'create', path: notificationPath, data: change, mode: 'persistentSequential' },
    ]);
  }

  /**
   * Checks the znode's version with the ZooKeeper leader, because a read from a lagging server could be
   * stale.
   */
  isAt(pattern: ResourcePattern, version: number): Promise<boolean> {
    return this.#attempt([{ op: 'check', path: aclPath(pattern), version }]);
  }

  /** Checks with the ZooKeeper leader that a pattern has no node: a lagging server may not have seen its creation. */
  async isAbsent(pattern: ResourcePattern): Promise<boolean> {
    try {
      await this.#zk.run((session) => session.multi([{ op: 'check', path: aclPath(pattern), version: -1 }]));
      return false;
    } catch (error) {
      if (isZooKeeperError(error, 'NONODE') || isZooKeeperError(error, 'BADARGUMENTS')) return true;
      throw error;
    }
  }

  async #attempt(ops: readonly ZooKeeperOp[]): Promise<boolean> {
    try {
      await this.#zk.run((session) => session.multi(ops));
      return true;
    } catch (error) {
      if (isZooKeeperError(error, 'NONODE')) await this.ensurePaths();
      else if (!isZooKeeperError(error, 'BADVERSION') && !isZooKeeperError(error, 'NODEEXISTS')) throw error;
      return false;
    }
  }
}
