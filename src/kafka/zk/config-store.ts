import { isDeepStrictEqual } from 'node:util';
import { MalformedError } from '../../base/malformed-error.ts';
import { checkedWrites, controllerCheck } from './fenced-writes.ts';
import { ensurePath, readChildren, readNode } from './paths.ts';
import { isZooKeeperError, type Znode, type ZooKeeperOp } from './port.ts';
import type { ZkConnection } from './zk-connection.ts';
import {
  type ConfigChange,
  configChangePath,
  configChangesPath,
  encodeConfigChange,
} from './znodes/config-change.ts';
import {
  type ConfigEntityType,
  clientsPath,
  configTypePath,
  decodeEntityConfig,
  encodeEntityConfig,
  entityConfigPath,
} from './znodes/entity-config.ts';

/** The configuration was changed concurrently. */
export class ConfigChangedError extends Error {
  override name = 'ConfigChangedError';
}

/**
 * Returns undefined for a corrupt znode. A corrupt user, client or IP config has no effect, so replacing it
 * loses nothing.
 */
export async function unlessDamaged<T>(reading: Promise<T>): Promise<T | undefined> {
  try {
    return await reading;
  } catch (error) {
    if (error instanceof MalformedError) return undefined;
    throw error;
  }
}

/**
 * Stores the dynamic configuration of topics, brokers, groups, users, clients and IP addresses, and its
 * change notifications.
 */
export class ConfigStore {
  readonly #zk: ZkConnection;
  readonly #needsController: boolean;

  /** Command-line tools write without a controller, because no broker may have run yet. */
  constructor(zk: ZkConnection, { needsController = true } = {}) {
    this.#zk = zk;
    this.#needsController = needsController;
  }

  /** Empty for an entity without configuration. */
  async get(type: ConfigEntityType, entity: string): Promise<Map<string, string>> {
    const path = entityConfigPath(type, entity);
    return decodeEntityConfig(path, (await readNode(this.#zk, path))?.data ?? null);
  }

  /** The sanitized names of the entities of a type that have a configuration. */
  entities(type: ConfigEntityType): Promise<string[]> {
    return readChildren(this.#zk, configTypePath(type));
  }

  /** The sanitized client ids that have a configuration under a sanitized user name. */
  clientsOf(user: string): Promise<string[]> {
    return readChildren(this.#zk, clientsPath(user));
  }

  /**
   * Replaces an entity's configuration, provided that the controller has not changed meanwhile
   * (`KafkaZkClient.setOrCreateEntityConfigs`). With `before`, fails with {@link ConfigChangedError} if the
   * stored value differs from it; Apache loses one of two concurrent changes made on different brokers. The
   * change notification is in the same transaction.
   */
  async set(
    type: ConfigEntityType,
    entity: string,
    config: ReadonlyMap<string, string>,
    before?: ReadonlyMap<string, string>,
  ): Promise<void> {
    const path = entityConfigPath(type, entity);
    const data = encodeEntityConfig(config);
    const check = this.#needsController ? await controllerCheck(this.#zk, path) : undefined;
    const notification = this.#notification({ type, entity });
    for (let tries = 1; ; tries++) {
      const found = await readNode(this.#zk, path);
      // The previous attempt may have succeeded with its response lost.
      if (tries > 1 && found?.data?.equals(data)) return;
      if (before !== undefined) this.#assertUnchanged(path, found, before);
      try {
        const write: ZooKeeperOp =
          found === null
            ? { op: 'create', path, data, mode: 'persistent' }
            : { op: 'setData', path, data, version: found.stat.version };
        if (check === undefined) await this.#zk.run((session) => session.multi([write, notification]));
        else await checkedWrites(this.#zk, check, [write, notification]);
        return;
      } catch (error) {
        if (isZooKeeperError(error, 'NONODE')) {
          await ensurePath(this.#zk, configChangesPath);
          await ensurePath(this.#zk, path.slice(0, path.lastIndexOf('/')));
        } else if (!isZooKeeperError(error, 'BADVERSION') && !isZooKeeperError(error, 'NODEEXISTS'))
          throw error;
      }
    }
  }

  /**
   * Like {@link ConfigStore.set}, but deletes znodes that become empty, including a user znode that only held
   * a client (`AdminZkClient.tryCleanQuotaNodes`).
   */
  async setOrRemove(
    type: 'groups' | 'users' | 'clients' | 'ips',
    entity: string,
    config: ReadonlyMap<string, string>,
    before?: ReadonlyMap<string, string>,
  ): Promise<void> {
    const path = entityConfigPath(type, entity);
    if (config.size > 0 || (await readChildren(this.#zk, path)).length > 0) {
      return this.set(type, entity, config, before);
    }
    const [user = '', , client] = entity.split('/');
    const found = await readNode(this.#zk, path);
    if (before !== undefined) this.#assertUnchanged(path, found, before);
    await ensurePath(this.#zk, configChangesPath);
    const notification = this.#notification({ type, entity });
    // Apache's broker also notifies if the znode is missing.
    if (found === null) await this.#zk.run((session) => session.multi([notification]));
    // A znode that has gained a child meanwhile is emptied instead.
    else if (!(await this.#remove(path, found.stat.version, [notification])))
      return this.set(type, entity, config, before);
    if (client !== undefined && (await this.#remove(clientsPath(user)))) await this.#removeUserIfEmpty(user);
  }

  /** Checks the version, unlike `AdminZkClient` (3.9), so that a credential that is added meanwhile stays. */
  async #removeUserIfEmpty(user: string): Promise<void> {
    const path = entityConfigPath('users', user);
    const found = await readNode(this.#zk, path);
    if (found === null || decodeEntityConfig(path, found.data).size > 0) return;
    try {
      await this.#remove(path, found.stat.version);
    } catch (error) {
      if (!(error instanceof ConfigChangedError)) throw error;
    }
  }

  #assertUnchanged(path: string, found: Znode | null, before: ReadonlyMap<string, string>): void {
    if (isDeepStrictEqual(decodeEntityConfig(path, found?.data ?? null), before)) return;
    throw new ConfigChangedError(`${path} was changed concurrently`);
  }

  /** Returns whether the znode is gone; it stays if it has children. */
  async #remove(path: string, version = -1, alongWith: readonly ZooKeeperOp[] = []): Promise<boolean> {
    try {
      await this.#zk.run((session) => session.multi([{ op: 'delete', path, version }, ...alongWith]));
      return true;
    } catch (error) {
      if (isZooKeeperError(error, 'NOTEMPTY')) return false;
      if (isZooKeeperError(error, 'NONODE')) return true;
      if (isZooKeeperError(error, 'BADVERSION')) {
        throw new ConfigChangedError(`${path} was changed concurrently`);
      }
      throw error;
    }
  }

  /**
   * `AdminZkClient` (3.9) writes the notification after the change. If the writer dies in between, the other
   * brokers keep the old configuration, and so accept a removed SCRAM credential, until their ZooKeeper
   * sessions end.
   */
  #notification(change: ConfigChange): ZooKeeperOp {
    const data = encodeConfigChange(change);
    return { op: 'create', path: configChangePath(), data, mode: 'persistentSequential' };
  }
}
