import { isDeepStrictEqual } from 'node:util';
import { MalformedError } from '../../base/malformed-error.ts';
import { checkedWrites, controllerCheck } from './fenced-writes.ts';
import { ensurePath } from './paths.ts';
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

/** Somebody else has changed the configuration that a change started from. */
export class ConfigChangedError extends Error {
  override name = 'ConfigChangedError';
}

/** Undefined for a damaged node. Of a user's, client's or address's nothing holds then, so nothing is lost when it is replaced. */
export async function unlessDamaged<T>(reading: Promise<T>): Promise<T | undefined> {
  try {
    return await reading;
  } catch (error) {
    if (error instanceof MalformedError) return undefined;
    throw error;
  }
}

/** Dynamic configuration of topics, brokers, groups, users, clients and addresses, and the news of its changes. */
export class ConfigStore {
  readonly #zk: ZkConnection;
  readonly #needsController: boolean;

  /** Commands write without a controller: no broker may have run yet. */
  constructor(zk: ZkConnection, { needsController = true } = {}) {
    this.#zk = zk;
    this.#needsController = needsController;
  }

  /** Empty for an entity without configuration. */
  async get(type: ConfigEntityType, entity: string): Promise<Map<string, string>> {
    const path = entityConfigPath(type, entity);
    return decodeEntityConfig(path, (await this.#node(path))?.data ?? null);
  }

  /** Names of the entities of a type that have configuration, as they are in the path. */
  entities(type: ConfigEntityType): Promise<string[]> {
    return this.#children(configTypePath(type));
  }

  /** Names of the clients that have configuration together with a user, all as they are in the path. */
  clientsOf(user: string): Promise<string[]> {
    return this.#children(clientsPath(user));
  }

  async #children(path: string): Promise<string[]> {
    try {
      return await this.#zk.run((session) => session.getChildren(path));
    } catch (error) {
      if (isZooKeeperError(error, 'NONODE')) return [];
      throw error;
    }
  }

  /**
   * Replaces the configuration of an entity, only while the controller that stood at the start still stands
   * (`KafkaZkClient.setOrCreateEntityConfigs`). With `before`, what the caller started from, it fails with
   * {@link ConfigChangedError} when that is not what stands any more; Apache's brokers lose one of two changes that are made
   * by different brokers at the same time. The notification for all brokers is part of the same transaction.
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
    const notification = await this.#notification({ type, entity });
    for (let tries = 1; ; tries++) {
      const found = await this.#node(path);
      // The answer to the last try may have been lost.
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
        if (isZooKeeperError(error, 'NONODE'))
          await ensurePath(this.#zk, path.slice(0, path.lastIndexOf('/')));
        else if (!isZooKeeperError(error, 'BADVERSION') && !isZooKeeperError(error, 'NODEEXISTS'))
          throw error;
      }
    }
  }

  /**
   * As {@link ConfigStore.set}, for groups, users, clients and addresses: nodes that then say nothing are removed, a user's with
   * them that was there for its client alone (`AdminZkClient.tryCleanQuotaNodes`).
   */
  async setOrRemove(
    type: 'groups' | 'users' | 'clients' | 'ips',
    entity: string,
    config: ReadonlyMap<string, string>,
    before?: ReadonlyMap<string, string>,
  ): Promise<void> {
    const path = entityConfigPath(type, entity);
    if (config.size > 0 || (await this.#children(path)).length > 0) {
      return this.set(type, entity, config, before);
    }
    const [user = '', , client] = entity.split('/');
    const found = await this.#node(path);
    if (before !== undefined) this.#assertUnchanged(path, found, before);
    const notification = await this.#notification({ type, entity });
    // A node that has got a child meanwhile stays, and is emptied.
    if (!(await this.#remove(path, found?.stat.version, [notification])))
      return this.set(type, entity, config, before);
    // The transaction has failed for lack of a node. Apache's broker notifies in this case too.
    if (found === null) await this.#zk.run((session) => session.multi([notification]));
    if (client === undefined || !(await this.#remove(clientsPath(user)))) return;
    if ((await this.get('users', user)).size === 0) await this.#remove(entityConfigPath('users', user));
  }

  #assertUnchanged(path: string, found: Znode | null, before: ReadonlyMap<string, string>): void {
    if (isDeepStrictEqual(decodeEntityConfig(path, found?.data ?? null), before)) return;
    throw new ConfigChangedError(`${path} has been changed by somebody else`);
  }

  /** Whether the node is gone; it stays when something is below it. */
  async #remove(path: string, version = -1, alongWith: readonly ZooKeeperOp[] = []): Promise<boolean> {
    try {
      await this.#zk.run((session) => session.multi([{ op: 'delete', path, version }, ...alongWith]));
      return true;
    } catch (error) {
      if (isZooKeeperError(error, 'NOTEMPTY')) return false;
      if (isZooKeeperError(error, 'NONODE')) return true;
      if (isZooKeeperError(error, 'BADVERSION')) {
        throw new ConfigChangedError(`${path} has been changed by somebody else`);
      }
      throw error;
    }
  }

  /**
   * `AdminZkClient` (3.9) writes it after the change. If the writer dies in between, the other brokers keep the old configuration,
   * and so accept a removed SCRAM credential, until their ZooKeeper sessions end.
   */
  async #notification(change: ConfigChange): Promise<ZooKeeperOp> {
    await ensurePath(this.#zk, configChangesPath);
    const data = encodeConfigChange(change);
    return { op: 'create', path: configChangePath(), data, mode: 'persistentSequential' };
  }

  /** Null when there is none. */
  async #node(path: string): Promise<Znode | null> {
    try {
      return await this.#zk.run((session) => session.getData(path));
    } catch (error) {
      if (isZooKeeperError(error, 'NONODE')) return null;
      throw error;
    }
  }
}
