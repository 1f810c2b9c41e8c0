import { withRetries } from '../../zookeeper/core/retry.ts';
import type { Watch } from '../../zookeeper/core/watches.ts';
import type { ZooKeeperClient } from '../../zookeeper/core/zookeeper-client.ts';
import { isZooKeeperError } from '../../zookeeper/core/zookeeper-error.ts';
import type { BrokerNode } from '../cluster/cluster-metadata.ts';
import {
  brokerIdsPath,
  brokerPath,
  decodeBroker,
  decodeLeader,
  decodePartitions,
  leaderPath,
  topicPath,
  topicsPath,
} from './znodes.ts';

/** Reads the cluster's brokers and topics from ZooKeeper. Each watch fires once, on the next change. */
export class BrokerRegistry {
  private readonly client: ZooKeeperClient;

  constructor(client: ZooKeeperClient) {
    this.client = client;
  }

  /** The live brokers, by id. The watch fires when one registers or disappears. */
  async brokers(watch?: Watch): Promise<ReadonlyMap<number, BrokerNode>> {
    const brokers = new Map<number, BrokerNode>();
    for (const name of await this.children(brokerIdsPath, watch)) {
      const id = Number(name);
      const data = await this.data(brokerPath(id));
      const node = data === undefined ? undefined : decodeBroker(id, data);
      if (node !== undefined) brokers.set(id, node);
    }
    return brokers;
  }

  /** The sorted names of all topics. The watch fires when one is created or deleted. */
  async topics(watch?: Watch): Promise<string[]> {
    return (await this.children(topicsPath, watch)).sort();
  }

  /**
   * A topic's partition numbers in ascending order; empty for a missing topic. The watch fires when they
   * change.
   */
  async partitions(topic: string, watch?: Watch): Promise<number[]> {
    const data = await this.data(topicPath(topic), watch);
    return data === undefined ? [] : decodePartitions(topic, data);
  }

  /** The id of the partition's leader, or -1 if it has none. */
  async leader(topic: string, partition: number): Promise<number> {
    const path = leaderPath(topic, partition);
    const data = await this.data(path);
    return data === undefined ? -1 : decodeLeader(path, data);
  }

  private async children(path: string, watch?: Watch): Promise<string[]> {
    const { client } = this;
    try {
      return await withRetries(client, () => client.getChildren(path, watch));
    } catch (error) {
      if (!isZooKeeperError(error, 'NONODE')) throw error;
      return (await this.isThere(path, watch)) ? this.children(path, watch) : [];
    }
  }

  /** Returns undefined for a missing node. The watch then fires on its creation. */
  private async data(path: string, watch?: Watch): Promise<Buffer | null | undefined> {
    const { client } = this;
    try {
      return (await withRetries(client, () => client.getData(path, watch))).data;
    } catch (error) {
      if (!isZooKeeperError(error, 'NONODE')) throw error;
      if (watch === undefined) return undefined;
      return (await this.isThere(path, watch)) ? this.data(path, watch) : undefined;
    }
  }

  private async isThere(path: string, watch?: Watch): Promise<boolean> {
    const { client } = this;
    return (await withRetries(client, () => client.exists(path, watch))) !== null;
  }
}
