import type { ZooKeeperClient } from '../core/zookeeper-client.ts';
import { type Claim, type ContendOptions, contend, placeInFront } from './contender.ts';
import type { Holding } from './holding.ts';

export const WRITE: Claim = { label: 'write', blockerOf: placeInFront };
export const READ: Claim = {
  label: 'read',
  blockerOf: (places, mine) => places.slice(0, mine).findLast(({ label }) => label === WRITE.label),
};

/**
 * A lock that many readers share and one writer has for itself, fair: a reader waits for the writers that came
 * before it, a writer for everybody.
 */
export class ReadWriteLock {
  private readonly client: ZooKeeperClient;
  private readonly path: string;

  constructor(client: ZooKeeperClient, path: string) {
    this.client = client;
    this.path = path;
  }

  /** As {@link Lock.acquire}; other readers may have it as well. */
  acquireRead(options: ContendOptions = {}): Promise<Holding> {
    return contend(this.client, { container: this.path, ...READ }, options);
  }

  /** As {@link Lock.acquire}. Its fencing number is greater than that of every reader before it. */
  acquireWrite(options: ContendOptions = {}): Promise<Holding> {
    return contend(this.client, { container: this.path, ...WRITE }, options);
  }
}
