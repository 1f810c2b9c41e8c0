import type { ZooKeeperClient } from '../core/zookeeper-client.ts';
import { ZooKeeperError } from '../core/zookeeper-error.ts';
import { type Claim, type ContendOptions, contend } from './contender.ts';
import type { Ownership } from './ownership.ts';
import { RecipeError } from './recipe-error.ts';

/** The children of Curator's and kazoo's semaphores, which are not in the order of a queue. */
const FOREIGN_PERMITS = /^(?:leases|[0-9a-f]{32})$/;

export function permitOf(permits: number): Claim {
  // Any holder can free a permit, so there is no single node to watch.
  return { label: 'permit', blockerOf: (_, mine) => (mine < permits ? undefined : 'any') };
}

/** A fair semaphore with up to `permits` holders. All clients of a path must use the same number. */
export class Semaphore {
  private readonly client: ZooKeeperClient;
  private readonly path: string;
  private readonly permits: number;

  constructor(client: ZooKeeperClient, path: string, permits: number) {
    if (!Number.isSafeInteger(permits) || permits < 1) {
      const text = `${permits} permits: a semaphore needs an integer of at least 1`;
      throw new ZooKeeperError('BADARGUMENTS', path, { text });
    }
    this.client = client;
    this.path = path;
    this.permits = permits;
  }

  /** Waits for a permit, like {@link Lock.acquire}. */
  acquire(options: ContendOptions = {}): Promise<Ownership> {
    const checkChildren = (names: readonly string[]): void => {
      if (!names.some((name) => FOREIGN_PERMITS.test(name))) return;
      const text =
        'a semaphore of Curator or kazoo uses this path, and the two cannot share permits: use another path';
      throw new RecipeError('FOREIGN_DATA', this.path, text);
    };
    return contend(this.client, { container: this.path, checkChildren, ...permitOf(this.permits) }, options);
  }
}
