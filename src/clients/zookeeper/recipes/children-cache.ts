import { childOf } from '../core/retry.ts';
import type { ZooKeeperClient } from '../core/zookeeper-client.ts';
import { type CachedNode, CachedNodes, type CacheOptions } from './cached-nodes.ts';

/** A live cache of a node's children and their data. Changes to the node itself are reported too. */
export class ChildrenCache {
  private readonly nodes: CachedNodes;
  private readonly path: string;

  private constructor(nodes: CachedNodes, path: string) {
    this.nodes = nodes;
    this.path = path;
  }

  /** Resolves after the initial load. */
  static async open(
    client: ZooKeeperClient,
    path: string,
    options: CacheOptions = {},
  ): Promise<ChildrenCache> {
    return new ChildrenCache(await CachedNodes.open(client, path, 'children', options), path);
  }

  /** Aborted when the cache stops updating. Unless it was closed, reads then throw LOST. */
  get lost(): AbortSignal {
    return this.nodes.lost;
  }

  /** The child of that name. */
  get(name: string): CachedNode | undefined {
    return this.nodes.get(childOf(this.path, name));
  }

  /** The children, sorted by name. */
  children(): CachedNode[] {
    return this.nodes.all().filter(({ path }) => path !== this.path);
  }

  close(): Promise<void> {
    return this.nodes.close();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }
}
