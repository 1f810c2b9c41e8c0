import type { ZooKeeperClient } from '../core/zookeeper-client.ts';
import { type TakenItem, WorkItems } from './work-items.ts';

/**
 * A FIFO work queue. One worker at a time claims an item, which stays queued until `complete` and becomes
 * available again if that worker loses its session. Each item is processed at least once, and `complete`
 * resolves for at most one worker. A worker that is slow to notice its loss can overlap with the next: see
 * `fencingNumber`.
 */
export class Queue {
  private readonly items: WorkItems;

  constructor(client: ZooKeeperClient, path: string) {
    this.items = new WorkItems(client, path, (places) => places);
  }

  /**
   * Adds an item, exactly once if the call resolves. After SESSIONEXPIRED, it may or may not have been added.
   */
  put(data: Buffer | null): Promise<void> {
    return this.items.put('item', data);
  }

  /** Waits for an unclaimed item and claims it. */
  take(options: { signal?: AbortSignal } = {}): Promise<TakenItem> {
    return this.items.take(options.signal);
  }

  /** Number of items, including claimed ones. */
  count(): Promise<number> {
    return this.items.count();
  }
}
