import type { ZooKeeperClient } from '../core/zookeeper-client.ts';
import { ZooKeeperError } from '../core/zookeeper-error.ts';
import { type Claim, type ContendOptions, contend } from './contender.ts';
import type { Ownership } from './ownership.ts';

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
    return contend(this.client, { container: this.path, ...permitOf(this.permits) }, options);
  }
}
