import type { ZooKeeperClient } from '../core/zookeeper-client.ts';
import { type CachedNode, CachedNodes, type CacheOptions } from './cached-nodes.ts';

/** A live cache of one node. */
export class NodeCache {
  private readonly nodes: CachedNodes;
  private readonly path: string;

  private constructor(nodes: CachedNodes, path: string) {
    this.nodes = nodes;
    this.path = path;
  }

  /** Resolves after the initial load. */
  static async open(client: ZooKeeperClient, path: string, options: CacheOptions = {}): Promise<NodeCache> {
    return new NodeCache(await CachedNodes.open(client, path, 'node', options), path);
  }

  /** Aborted when the cache stops updating. Unless it was closed, reads then throw LOST. */
  get lost(): AbortSignal {
    return this.nodes.lost;
  }

  /** Undefined when there is no such node. */
  get(): CachedNode | undefined {
    return this.nodes.get(this.path);
  }

  close(): Promise<void> {
    return this.nodes.close();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }
}
