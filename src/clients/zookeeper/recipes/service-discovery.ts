import { parseRecordJson, toNumberOrBigint } from '../../../base/json-integers.ts';
import { isErrorOf } from '../../../base/realm.ts';
import { warnOfUnknown } from '../../../base/unknown-options.ts';
import { stringifyWhole } from '../../../base/whole-json.ts';
import { childOf, ensureContainer } from '../core/retry.ts';
import type { ZooKeeperClient } from '../core/zookeeper-client.ts';
import { ZooKeeperError } from '../core/zookeeper-error.ts';
import type { CachedNode } from './cached-nodes.ts';
import { ChildrenCache } from './children-cache.ts';
import { Membership } from './membership.ts';
import type { Ownership } from './ownership.ts';
import { addVisitCount, VisitCounts } from './visit-counts.ts';

/** The address of a service instance. */
export interface ServiceInstance {
  id: string;
  address: string;
  port: number;
  /** Extra information for callers; must be serializable as JSON. */
  payload?: unknown;
}

/** A registry of services by name. Each instance stays registered while its session is alive. */
export class ServiceDiscovery {
  private readonly client: ZooKeeperClient;
  private readonly path: string;

  constructor(client: ZooKeeperClient, path: string) {
    this.client = client;
    this.path = path;
  }

  /**
   * Rejects with TAKEN while another instance has the id. With `countVisits`, the instance also gets the
   * count that {@link ServiceProvider.pickLeastVisited} needs, which ends with `release()` or the session.
   */
  async register(
    service: string,
    instance: ServiceInstance,
    options: { countVisits?: boolean } = {},
  ): Promise<Ownership> {
    warnOfUnknown(this.client.env.log, 'register', options, { countVisits: true });
    const path = childOf(this.path, service);
    const data = Buffer.from(stringifyWhole(instance, true));
    // Callers would skip it.
    if (parseInstance(data) === undefined) {
      const text =
        'an instance needs strings as its id and address, and a number as its port, as in port: Number(process.env.PORT)';
      throw new ZooKeeperError('BADARGUMENTS', path, { text });
    }
    const registration = await new Membership(this.client, path).join(instance.id, data);
    if (options.countVisits === true) await addVisitCount(this.client, registration);
    return registration;
  }

  /** Returns a live view of a service's instances. `onChange` is called after each change. */
  async discover(service: string, options: { onChange?: () => void } = {}): Promise<ServiceProvider> {
    const path = childOf(this.path, service);
    await ensureContainer(this.client, path);
    return new ServiceProvider(this.client, await ChildrenCache.open(this.client, path, options));
  }
}

/** Parses an instance; returns undefined for other data. */
function parseInstance(data: Buffer | null): ServiceInstance | undefined {
  try {
    const { id, address, port, payload } = parseRecordJson(
      String(data),
      toNumberOrBigint,
    ) as Partial<ServiceInstance>;
    if (typeof id !== 'string' || typeof address !== 'string' || typeof port !== 'number') return undefined;
    return { id, address, port, ...(payload === undefined ? {} : { payload }) };
  } catch (error) {
    if (isErrorOf(error, SyntaxError) || isErrorOf(error, TypeError)) return undefined;
    throw error;
  }
}

interface Registered {
  readonly node: CachedNode;
  readonly instance: ServiceInstance;
}

/** Chooses among the instances of one service. */
export class ServiceProvider {
  private readonly client: ZooKeeperClient;
  private readonly cache: ChildrenCache;
  private readonly counts: VisitCounts<Registered>;
  private turn = 0;

  constructor(client: ZooKeeperClient, cache: ChildrenCache) {
    this.client = client;
    this.cache = cache;
    this.counts = new VisitCounts(client, () => {
      this.lost.throwIfAborted();
      return this.registered();
    });
  }

  /** Aborted when the list of instances stops updating. Unless the provider was closed, reads then throw LOST. */
  get lost(): AbortSignal {
    return this.cache.lost;
  }

  /** Sorted by id. Nodes with other data are skipped. */
  instances(): ServiceInstance[] {
    return this.registered().map(({ instance }) => instance);
  }

  /** Picks an instance round-robin or at random; undefined if there is none. */
  pick(strategy: 'roundRobin' | 'random' = 'roundRobin'): ServiceInstance | undefined {
    const instances = this.instances();
    if (instances.length === 0) return undefined;
    const index =
      strategy === 'random' ? this.client.env.random.below(instances.length) : this.turn % instances.length;
    if (strategy === 'roundRobin') this.turn++;
    return instances[index];
  }

  /**
   * Picks the instance with the fewest visits by all callers, the lowest id among equals, and counts the
   * visit in ZooKeeper. Resolves to undefined if no instance was registered with `countVisits`. A call that
   * resolves counts exactly once. After SESSIONEXPIRED, the visit may or may not have been counted.
   */
  async pickLeastVisited(): Promise<ServiceInstance | undefined> {
    return (await this.counts.visitLeast())?.instance;
  }

  /** The visits that {@link pickLeastVisited} has counted, by instance id. They may be slightly stale. */
  async visits(): Promise<Map<string, number>> {
    const counts = await this.counts.read();
    return new Map(counts.map(({ candidate, visits }) => [candidate.instance.id, visits]));
  }

  close(): Promise<void> {
    this.counts.close();
    return this.cache.close();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  private registered(): Registered[] {
    return this.cache.children().flatMap((node) => {
      const instance = parseInstance(node.data);
      return instance === undefined ? [] : { node, instance };
    });
  }
}
