import type { ZooKeeperClient } from '../core/zookeeper-client.ts';
import { type CachedNode, CachedNodes, type CacheOptions } from './cached-nodes.ts';

/** A live cache of a subtree. */
export class TreeCache {
  private readonly nodes: CachedNodes;

  private constructor(nodes: CachedNodes) {
    this.nodes = nodes;
  }

  /** Resolves after the initial load. */
  static async open(client: ZooKeeperClient, path: string, options: CacheOptions = {}): Promise<TreeCache> {
    return new TreeCache(await CachedNodes.open(client, path, 'tree', options));
  }

  /** Aborted when the cache stops updating. Unless it was closed, reads then throw LOST. */
  get lost(): AbortSignal {
    return this.nodes.lost;
  }

  get(path: string): CachedNode | undefined {
    return this.nodes.get(path);
  }

  /** All nodes of the subtree, sorted by path. */
  all(): CachedNode[] {
    return this.nodes.all();
  }

  close(): Promise<void> {
    return this.nodes.close();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }
}
