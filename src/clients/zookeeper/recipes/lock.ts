import type { ZooKeeperClient } from '../core/zookeeper-client.ts';
import { type Claim, type ContendOptions, contend, placeInFront } from './contender.ts';
import type { Ownership } from './ownership.ts';

export const WRITE: Claim = { label: 'write', blockerOf: placeInFront };
export const READ: Claim = {
  label: 'read',
  blockerOf: (places, mine) => places.slice(0, mine).findLast(({ label }) => label !== 'read'),
};

/**
 * A fair read-write lock. A reader waits for earlier writers, and a writer waits for all earlier contenders.
 */
export class ReadWriteLock {
  private readonly client: ZooKeeperClient;
  private readonly path: string;

  constructor(client: ZooKeeperClient, path: string) {
    this.client = client;
    this.path = path;
  }

  /** Like {@link Lock.acquire}, but shared with other readers. */
  acquireRead(options: ContendOptions = {}): Promise<Ownership> {
    return contend(this.client, { container: this.path, ...READ }, options);
  }

  /** Like {@link Lock.acquire}. The fencing number is greater than that of every earlier reader. */
  acquireWrite(options: ContendOptions = {}): Promise<Ownership> {
    return contend(this.client, { container: this.path, ...WRITE }, options);
  }
}

export const LOCK: Claim = { label: 'lock', blockerOf: placeInFront };

/**
 * A fair mutual exclusion lock, granted in request order. Not reentrant: each `acquire` is a separate
 * contender.
 *
 *     await using held = await new Lock(client, '/locks/orders').acquire();
 */
export class Lock {
  private readonly client: ZooKeeperClient;
  private readonly path: string;

  constructor(client: ZooKeeperClient, path: string) {
    this.client = client;
    this.path = path;
  }

  /**
   * Waits for the lock. Rejects with SESSIONEXPIRED if the session ends, and LOST if the waiter's node is
   * deleted.
   */
  acquire(options: ContendOptions = {}): Promise<Ownership> {
    return contend(this.client, { container: this.path, ...LOCK }, options);
  }
}
