import { createRecursive, ensurePath } from './paths.ts';
import { isZooKeeperError } from './port.ts';
import type { ZkConnection } from './zk-connection.ts';
import { clusterIdPath, decodeClusterId, encodeClusterId } from './znodes/cluster-id.ts';
import { persistentPaths } from './znodes/persistent-paths.ts';

/** Nodes that the cluster as a whole shares. */
export class ClusterStore {
  readonly #zk: ZkConnection;

  constructor(zk: ZkConnection) {
    this.#zk = zk;
  }

  /** Creates the nodes that every broker counts on, in Kafka's order. */
  async ensurePersistentPaths(): Promise<void> {
    if (await this.#hasPersistentPaths()) return;
    for (const path of persistentPaths) await ensurePath(this.#zk, path);
  }

  /**
   * At all starts but the first they are there, and each creation would be refused by a transaction of its own, with a wait for
   * ZooKeeper's disk (`KafkaZkClient.createTopLevelPaths`, 3.9). A multi is judged by the leader too, where a read may be behind.
   */
  async #hasPersistentPaths(): Promise<boolean> {
    const checks = persistentPaths.map((path) => ({ op: 'check', path, version: -1 }) as const);
    try {
      await this.#zk.run((session) => session.multi(checks));
      return true;
    } catch (error) {
      // Whether a broker that may not read one of them is to start is told by the creations.
      if (isZooKeeperError(error, 'NONODE') || isZooKeeperError(error, 'NOAUTH')) return false;
      throw error;
    }
  }

  /** Null before the first broker. */
  async clusterId(): Promise<string | null> {
    try {
      return decodeClusterId((await this.#zk.run((session) => session.getData(clusterIdPath))).data);
    } catch (error) {
      if (isZooKeeperError(error, 'NONODE')) return null;
      throw error;
    }
  }

  /** Proposes an id for a new cluster; returns the one that holds. */
  async createOrGetClusterId(proposed: string): Promise<string> {
    const found = await this.clusterId();
    if (found !== null) return found;
    try {
      await createRecursive(this.#zk, clusterIdPath, encodeClusterId(proposed));
      return proposed;
    } catch (error) {
      if (!isZooKeeperError(error, 'NODEEXISTS')) throw error;
      return (await this.clusterId()) ?? proposed;
    }
  }
}
