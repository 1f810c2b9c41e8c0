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

/** The node of a pattern. */
export interface StoredAcls {
  readonly entries: readonly AclEntry[];
  /** Undefined where there is no node. */
  readonly version?: number;
  /** Why nobody can tell what the node says. */
  readonly damage?: string;
}

/** The entries of a pattern do not fit into a node. */
export class TooManyAclsError extends Error {
  override name = 'TooManyAclsError';
}

const NO_NODE: StoredAcls = { entries: [] };

const FOLDERS = concrete(PATTERN_TYPES).flatMap((patternType) =>
  concrete(RESOURCE_TYPES).map((resourceType) => ({ patternType, resourceType })),
);

/** ACLs as `kafka.security.authorizer.AclAuthorizer` (3.9) keeps them, and the news of their changes. */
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

  /** All that have a node. */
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
      // What is no path has no node.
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
   * Replaces the entries of a pattern; false when its node is not at `version` any more. All brokers are told in the same
   * transaction: Apache's tells them afterwards, and they never learn of the change if it dies in between.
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

  /** Whether the node is still at that version; a server that is behind does not know, the leader does. */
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
