import { mapConcurrently } from '../../base/concurrency-limiter.ts';
import { MalformedError } from '../../base/malformed-error.ts';
import { RepeatedError } from '../../base/repeated-error.ts';
import type { Env } from '../../env/env.ts';
import type { Timer } from '../../env/timers.ts';
import { NotificationQueue } from './notification-queue.ts';
import { deleteIfExists } from './paths.ts';
import { isZooKeeperError } from './port.ts';
import { MAX_IN_FLIGHT_REQUESTS, type ZkConnection } from './zk-connection.ts';

const RETRY_MS = 1000;
/** How long a notification is kept for lagging brokers, as in `ZkNodeChangeNotificationListener` (3.9). */
const NOTIFICATION_TTL_MS = 15 * 60_000;
const CAUGHT_UP_TIMEOUT_MS = 2000;
const PURGE_INTERVAL_MS = 60_000;

/** Concurrent znode reads. Leaves capacity for the broker's other ZooKeeper requests. */
export const LANES = MAX_IN_FLIGHT_REQUESTS / 2;

/** A set of znodes that every broker caches, whose changes are announced by sequential znodes. */
export interface Followed<Key> {
  /** Name for log messages. */
  readonly what: string;
  /** The parent paths of the notifications, and the prefix of their names. */
  readonly queues: readonly string[];
  readonly prefix: string;
  /** Absent if every broker already creates the paths at startup. */
  ensurePaths?(): Promise<void>;
  /** Decodes a notification's key. Returns undefined, or throws `MalformedError`, if it is unreadable. */
  about(queue: string, path: string, data: Buffer | null): Key | undefined;
  /** Lists all keys, including cached ones whose znodes may have been deleted. */
  all(): Promise<Key[]>;
  pathOf(key: Key): string;
  refresh(key: Key): Promise<unknown>;
}

type FollowerEnv = Pick<Env, 'clock' | 'timers' | 'log'>;

/**
 * Reads everything at startup and after a new session, and otherwise the znodes named by notifications.
 * Purges old notifications.
 */
export class ChangeFollower<Key> {
  readonly #readError = new RepeatedError();
  readonly #env: FollowerEnv;
  readonly #zk: ZkConnection;
  readonly #followed: Followed<Key>;
  readonly #queues: readonly NotificationQueue[];
  #due: 'nothing' | 'news' | 'all' = 'nothing';
  /** Callbacks for the end of the next read. */
  readonly #waiting: (() => void)[] = [];
  #isBusy = false;
  #isStopped = false;
  #retry: Timer | undefined;
  #purging: Timer | undefined;

  constructor(env: FollowerEnv, zk: ZkConnection, followed: Followed<Key>) {
    this.#env = env;
    this.#zk = zk;
    this.#followed = followed;
    const { queues, prefix } = followed;
    const watch = (): void => this.#want('news');
    this.#queues = queues.map((path) => new NotificationQueue(env, zk, { path, prefix, watch }));
  }

  /** Resolves after the initial load, then keeps watching. */
  async start(): Promise<void> {
    this.#isBusy = true;
    this.#zk.listen({ sessionRenewed: () => this.#want('all') });
    await this.#catchUp(true);
    if (this.#isStopped) return;
    this.#purging = this.#env.timers.every(PURGE_INTERVAL_MS, () => void this.#purge());
    void this.#work();
  }

  /**
   * Resolves when the changes that this broker has written so far are applied. If ZooKeeper is slow or
   * unreachable, it resolves after a timeout, and the changes are applied later.
   */
  caughtUp(): Promise<void> {
    if (this.#isStopped) return Promise.resolve();
    return new Promise((resolve) => {
      const timer = this.#env.timers.after(CAUGHT_UP_TIMEOUT_MS, resolve, { inBackground: true });
      this.#waiting.push(() => {
        timer.cancel();
        resolve();
      });
      this.#want('news');
    });
  }

  stop(): void {
    this.#isStopped = true;
    this.#retry?.cancel();
    this.#purging?.cancel();
    for (const queue of this.#queues) queue.stop();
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
        const waiting = this.#waiting.splice(0);
        await this.#catchUp(readsAll);
        for (const resolve of waiting) resolve();
      }
      this.#isBusy = false;
    } catch (error) {
      if (this.#isStopped) return;
      const { what } = this.#followed;
      const level = this.#readError.levelOf(error, this.#env.clock.monotonicMs());
      this.#env.log[level](`cannot read changed ${what}; retrying`, { error, retryMs: RETRY_MS });
      this.#due = 'all';
      this.#retry = this.#env.timers.after(RETRY_MS, () => void this.#work());
    }
  }

  async #catchUp(readsAll: boolean): Promise<void> {
    const followed = this.#followed;
    if (readsAll) await followed.ensurePaths?.();
    // Set the watches before reading, so that no change is missed.
    const notifications = (await Promise.all(this.#queues.map((queue) => queue.read(readsAll)))).flat();
    const named = readsAll ? [] : await mapConcurrently(notifications, LANES, (path) => this.#about(path));
    const changed = named.filter((key) => key !== undefined);
    // An unreadable notification could refer to any key.
    const keys = readsAll || changed.length < named.length ? await followed.all() : changed;
    const once = new Map(keys.map((key) => [followed.pathOf(key), key]));
    await mapConcurrently([...once.values()], LANES, async (key) => void (await followed.refresh(key)));
  }

  async #about(path: string): Promise<Key | undefined> {
    try {
      const { data } = await this.#zk.run((session) => session.getData(path));
      return this.#followed.about(path.slice(0, path.lastIndexOf('/')), path, data);
    } catch (error) {
      if (error instanceof MalformedError || isZooKeeperError(error, 'NONODE')) return undefined;
      throw error;
    }
  }

  /**
   * Age counts from when this broker first saw a notification, because its clock may differ from ZooKeeper's.
   */
  async #purge(): Promise<void> {
    const sinceMs = this.#env.clock.monotonicMs() - NOTIFICATION_TTL_MS;
    const old = this.#queues.flatMap((queue) => queue.seenBefore(sinceMs));
    try {
      await mapConcurrently(old, LANES, (path) => deleteIfExists(this.#zk, path));
    } catch (error) {
      const { what } = this.#followed;
      if (!this.#isStopped) this.#env.log.warn(`cannot remove old notifications of ${what}`, { error });
    }
  }
}
