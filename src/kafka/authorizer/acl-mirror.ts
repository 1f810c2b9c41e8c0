import type { Env } from '../../env/env.ts';
import type { ResourcePattern } from '../../wire/kafka/acl.ts';
import type { AclStore, StoredAcls } from '../zk/acl-store.ts';
import { ChangeFollower } from '../zk/change-follower.ts';
import type { ZkConnection } from '../zk/zk-connection.ts';
import { aclChangePrefix, aclChangesPaths, aclPath, decodeAclChange } from '../zk/znodes/acl.ts';
import { AclTable, PatternAcls } from './acl-table.ts';

const EVERYTHING = { resourceType: 'ANY', resourceName: null, patternType: 'ANY' } as const;

/**
 * Keeps an ACL table in sync with ZooKeeper. Each read is applied as it completes. No lock is needed, because
 * a session's reads never go back in time.
 */
export class AclMirror {
  readonly table = new AclTable();
  readonly #env: Pick<Env, 'clock' | 'timers' | 'log'>;
  readonly #store: AclStore;
  #follower: ChangeFollower<ResourcePattern> | undefined;

  constructor(env: Pick<Env, 'clock' | 'timers' | 'log'>, store: AclStore) {
    this.#env = env;
    this.#store = store;
  }

  /** Resolves when the table is loaded, then keeps it up to date. */
  start(zk: ZkConnection): Promise<void> {
    const store = this.#store;
    const known = () => Array.from(this.table.matching(EVERYTHING), ({ pattern }) => pattern);
    this.#follower = new ChangeFollower(this.#env, zk, {
      what: 'ACLs',
      queues: Object.values(aclChangesPaths),
      prefix: aclChangePrefix,
      ensurePaths: () => store.ensurePaths(),
      about: (queue, path, data) =>
        decodeAclChange(queue === aclChangesPaths.LITERAL ? 'LITERAL' : 'PREFIXED', path, data),
      all: async () => (await store.patterns()).concat(known()),
      pathOf: aclPath,
      refresh: (pattern) => this.refresh(pattern),
    });
    return this.#follower.start();
  }

  stop(): void {
    this.#follower?.stop();
  }

  /** Reads the node of one pattern into the table. */
  async refresh(pattern: ResourcePattern): Promise<StoredAcls> {
    const stored = await this.#store.read(pattern);
    const { resourceType, patternType, resourceName } = pattern;
    if (stored.damage !== undefined && !this.table.get(resourceType, patternType, resourceName)?.isDamaged) {
      this.#env.log.error(
        "cannot parse a resource's ACLs, so only super users can access it: delete its ACLs and add them again. In between, other matching ACLs or allow.everyone.if.no.acl.found can grant access",
        { znode: aclPath(pattern), reason: stored.damage },
      );
    }
    this.table.set(new PatternAcls(pattern, stored.entries, stored.damage !== undefined));
    return stored;
  }
}
