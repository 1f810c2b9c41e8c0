import type { ByteReader } from '../../../../base/byte-reader.ts';
import type { ZooKeeperOperations } from '../../../../clients/zookeeper/core/zookeeper-client.ts';
import { isZooKeeperError, ZooKeeperError } from '../../../../clients/zookeeper/core/zookeeper-error.ts';
import type { Env } from '../../../../env/env.ts';
import type { Timer } from '../../../../env/timers.ts';
import { Stat } from '../../../../wire/zookeeper/data.ts';
import type { FromListing } from '../../../api/znodes.ts';
import { ConsoleError } from '../../common/console-error.ts';
import { LARGE, Names } from './names.ts';
import { stampOf } from './nodes.ts';

/** With typical name lengths, this many children reach the client's 64 MiB response limit. */
export const MAX_CHILDREN = 1_000_000;
const MAX_KEPT_BYTES = 96 * 1024 * 1024;
const KEPT_MS = 60_000;
/** Maximum fraction of time spent relisting a znode whose children keep changing. */
const DUTY = 1 / 10;
const MIN_REST_MS = 1000;

interface Kept {
  readonly names: Promise<Names>;
  readonly expiry: Timer;
  /** This and the following fields are set once the names are loaded. */
  pzxid?: number | bigint;
  restsUntilMs: number;
  bytes: number;
}

/**
 * Caches the children of large znodes for paging and filtering, because ZooKeeper can only list all children
 * at once.
 */
export class Listings {
  private readonly env: Pick<Env, 'clock' | 'timers'>;
  private readonly kept = new Map<string, Kept>();

  constructor(env: Pick<Env, 'clock' | 'timers'>) {
    this.env = env;
  }

  /** `zk` must not be bound to a call's signal, because other calls may wait for the same listing. */
  async of(zk: ZooKeeperOperations, path: string): Promise<FromListing & { names: Names }> {
    const stat = await zk.exists(path);
    if (stat === null) return { names: Names.none(), stamp: stampOf('absent'), isBehind: false };
    const stamp = stampOf(stat);
    if (stat.numChildren > MAX_CHILDREN) throw tooLarge(path, stat.numChildren);
    if (stat.numChildren < LARGE)
      return { names: (await zk.readChildren(path, readListing)).children, stamp, isBehind: false };
    const known = this.kept.get(path);
    const willDo = known && (known.pzxid === stat.pzxid || this.env.clock.monotonicMs() < known.restsUntilMs);
    const listing = willDo ? known : this.list(zk, path, stat.numChildren);
    const names = await listing.names;
    return { names, stamp, isBehind: (listing.pzxid ?? 0) < stat.pzxid };
  }

  private list(zk: ZooKeeperOperations, path: string, numChildren: number): Kept {
    const { clock, timers } = this.env;
    const beganMs = clock.monotonicMs();
    const names = zk.readChildren(path, readListing).then(
      ({ children, stat }) => {
        listing.pzxid = stat.pzxid;
        listing.bytes = children.sizeBytes;
        const nowMs = clock.monotonicMs();
        listing.restsUntilMs = nowMs + Math.max(MIN_REST_MS, (nowMs - beganMs) / DUTY);
        this.evict(listing);
        return children;
      },
      (error: unknown) => {
        // An oversized response closes the connection that all pages share, so this failure is cached too.
        if (isZooKeeperError(error, 'CONNECTIONLOSS')) {
          const text = `the connection ended while ${numChildren} children were listed, whose names may exceed the 64 MiB response limit: try again in a minute, or open a child by its path`;
          throw new ZooKeeperError('CONNECTIONLOSS', path, { text });
        }
        this.forget(path, listing);
        throw error;
      },
    );
    const expiry = timers.after(KEPT_MS, () => this.forget(path, listing), { inBackground: true });
    const listing: Kept = { names, expiry, restsUntilMs: Number.POSITIVE_INFINITY, bytes: 0 };
    this.forget(path, this.kept.get(path));
    this.kept.set(path, listing);
    return listing;
  }

  private evict(newest: Kept): void {
    let bytes = [...this.kept.values()].reduce((sum, each) => sum + each.bytes, 0);
    for (const [path, listing] of this.kept) {
      if (bytes <= MAX_KEPT_BYTES) return;
      if (listing === newest) continue;
      bytes -= listing.bytes;
      this.forget(path, listing);
    }
  }

  private forget(path: string, listing: Kept | undefined): void {
    listing?.expiry.cancel();
    if (this.kept.get(path) === listing) this.kept.delete(path);
  }
}

function readListing(body: ByteReader) {
  return { children: new Names(body), stat: Stat.read(body) };
}

function tooLarge(path: string, numChildren: number): ConsoleError {
  const text = `${path} has ${numChildren} children, and at most ${MAX_CHILDREN} are listed: open a child by its path`;
  return new ConsoleError('TOO_MANY_CHILDREN', text);
}
