import { mapInLanes } from '../../base/lanes.ts';
import type { Env } from '../../env/env.ts';
import type { Timer } from '../../env/timers.ts';
import { concrete, PATTERN_TYPES, type PatternType, type ResourcePattern } from '../../wire/kafka/acl.ts';
import type { AclStore, StoredAcls } from '../zk/acl-store.ts';
import { mostUnderWay, type ZkConnection } from '../zk/zk-connection.ts';
import { aclPath } from '../zk/znodes/acl.ts';
import { AclTable, PatternAcls } from './acl-table.ts';

const RETRY_MS = 1000;
/** How long a notification stands for brokers that are behind, as in `ZkNodeChangeNotificationListener` (3.9). */
const NOTIFICATION_LIFE_MS = 15 * 60_000;
const PURGE_INTERVAL_MS = 60_000;

/** So many nodes at a time, which leaves room for what else the broker asks of ZooKeeper. */
export const LANES = mostUnderWay / 2;

const EVERYTHING = { resourceType: 'ANY', resourceName: null, patternType: 'ANY' } as const;

/**
 * Keeps a table as ZooKeeper has the ACLs: reads all at the start and in a new session, then what notifications name. Whatever
 * is read goes into the table as it arrives; a session never reads what is older than its last answer, so that needs no lock.
 */
export class AclMirror {
  readonly table = new AclTable();
  readonly #env: Pick<Env, 'clock' | 'timers' | 'log'>;
  readonly #store: AclStore;
  /** The notifications that stand and have been dealt with, and since when. */
  readonly #seen: Record<PatternType, Map<string, number>> = { LITERAL: new Map(), PREFIXED: new Map() };
  #due: 'nothing' | 'news' | 'all' = 'nothing';
  #isBusy = false;
  #isStopped = false;
  #retry: Timer | undefined;
  #purging: Timer | undefined;
  readonly #watch = (): void => this.#want('news');

  constructor(env: Pick<Env, 'clock' | 'timers' | 'log'>, store: AclStore) {
    this.#env = env;
    this.#store = store;
  }

  /** Resolves when the table is complete; it follows from then on. */
  async start(zk: Pick<ZkConnection, 'listen'>): Promise<void> {
    this.#isBusy = true;
    zk.listen({ sessionRenewed: () => this.#want('all') });
    await this.#catchUp(true);
    if (this.#isStopped) return;
    this.#purging = this.#env.timers.every(PURGE_INTERVAL_MS, () => void this.#purge());
    void this.#work();
  }

  stop(): void {
    this.#isStopped = true;
    this.#retry?.cancel();
    this.#purging?.cancel();
  }

  /** Reads the node of one pattern into the table. */
  async refresh(pattern: ResourcePattern): Promise<StoredAcls> {
    const stored = await this.#store.read(pattern);
    const { resourceType, patternType, resourceName } = pattern;
    if (stored.damage !== undefined && !this.table.get(resourceType, patternType, resourceName)?.isDamaged) {
      this.#env.log.error(
        'ACLs cannot be read, and only super users get at what they are about: remove all ACLs of that resource, then add them anew',
        { znode: aclPath(pattern), reason: stored.damage },
      );
    }
    this.table.set(new PatternAcls(pattern, stored.entries, stored.damage !== undefined));
    return stored;
  }

  #want(what: 'news' | 'all'): void {
    if (this.#due !== 'all') this.#due = what;
    if (!this.#isBusy) void this.#work();
  }

  async #work(): Promise<void> {
    this.#isBusy = true;
    try {
      while (this.#due !== 'nothing' && !this.#isStopped) {
        const readsAll = this.#due === 'all';
        this.#due = 'nothing';
        await this.#catchUp(readsAll);
      }
      this.#isBusy = false;
    } catch (error) {
      if (this.#isStopped) return;
      this.#env.log.error('cannot read changed ACLs; trying again', { error, retryMs: RETRY_MS });
      this.#due = 'all';
      this.#retry = this.#env.timers.after(RETRY_MS, () => void this.#work());
    }
  }

  async #catchUp(readsAll: boolean): Promise<void> {
    const store = this.#store;
    if (readsAll) await store.ensurePaths();
    // The watches are set before the reading, so that nothing falls in between.
    const news = (await Promise.all(concrete(PATTERN_TYPES).map((queue) => this.#newIn(queue)))).flat();
    const named = readsAll
      ? []
      : await mapInLanes(news, LANES, ({ queue, node }) => store.change(queue, node));
    const changed = named.filter((pattern) => pattern !== undefined);
    // A notification that cannot be read may have been about anything.
    const patterns = readsAll || changed.length < named.length ? await this.#allPatterns() : changed;
    const once = new Map(patterns.map((pattern) => [aclPath(pattern), pattern]));
    await mapInLanes([...once.values()], LANES, async (pattern) => void (await this.refresh(pattern)));
  }

  /** With those that are known, which may have lost their nodes. */
  async #allPatterns(): Promise<ResourcePattern[]> {
    const stored = await this.#store.patterns();
    return stored.concat(Array.from(this.table.matching(EVERYTHING), ({ pattern }) => pattern));
  }

  async #newIn(queue: PatternType): Promise<{ queue: PatternType; node: string }[]> {
    const nodes = await this.#store.changeNodes(queue, this.#watch);
    const seen = this.#seen[queue];
    const fresh = nodes.filter((node) => !seen.has(node)).sort();
    const nowMs = this.#env.clock.monotonicMs();
    if (seen.size + fresh.length > nodes.length) {
      const standing = new Set(nodes);
      for (const node of seen.keys()) if (!standing.has(node)) seen.delete(node);
    }
    for (const node of fresh) seen.set(node, nowMs);
    return fresh.map((node) => ({ queue, node }));
  }

  /** By how long this broker has known them: its clock need not agree with ZooKeeper's. */
  async #purge(): Promise<void> {
    const sinceMs = this.#env.clock.monotonicMs() - NOTIFICATION_LIFE_MS;
    try {
      for (const queue of concrete(PATTERN_TYPES)) {
        const old = [...this.#seen[queue]].filter(([, atMs]) => atMs < sinceMs);
        await mapInLanes(old, LANES, ([node]) => this.#store.removeChange(queue, node));
      }
    } catch (error) {
      if (!this.#isStopped) this.#env.log.warn('cannot remove old notifications of ACLs', { error });
    }
  }
}
