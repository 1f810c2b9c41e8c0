import type { Env } from '../../env/env.ts';
import type { Timer } from '../../env/timers.ts';
import type { Watch } from './port.ts';
import type { ZkRunner } from './zk-connection.ts';

/** From this length, listing a queue costs more than asking for single notifications. */
const LONG_QUEUE = 100;
/** Each lookup is a round trip, so more new notifications than this are listed. */
const MAX_LOOKUPS = 16;
const LISTING_DELAY_MS = 1000;
const SEQUENCE_DIGITS = 10;

type QueueEnv = Pick<Env, 'clock' | 'timers'>;

interface QueueOptions {
  readonly path: string;
  /** What precedes the sequence number in a notification's name. */
  readonly prefix: string;
  /** Called when the queue should be read again. */
  readonly watch: Watch;
}

/**
 * Finds the new sequential children of a znode. A long queue is not listed for each change: the next sequence
 * number is looked up and watched. A listing follows within a second, because a child with another name also uses
 * up a number.
 */
export class NotificationQueue {
  readonly #env: QueueEnv;
  readonly #zk: ZkRunner;
  readonly #options: QueueOptions;
  /** The names of the existing notifications, with the time each was first seen. */
  #seen = new Map<string, number>();
  /** The sequence number of the latest notification. */
  #latest = -1;
  /** Set from the first lookup until the next listing. */
  #listing: Timer | undefined;
  #isListingDue = false;

  constructor(env: QueueEnv, zk: ZkRunner, options: QueueOptions) {
    this.#env = env;
    this.#zk = zk;
    this.#options = options;
  }

  /** Returns the paths of the new notifications in order, and sets the watch. Calls must not overlap. */
  async read(mustList: boolean): Promise<string[]> {
    const lists = mustList || this.#isListingDue || this.#seen.size < LONG_QUEUE;
    const names = await (lists ? this.#list() : this.#lookUp());
    return names.map((name) => this.#pathOf(name));
  }

  /**
   * The paths of the notifications that were first seen before a monotonic time, oldest first. If a purge deleted
   * the latest before the others, the queue would look as if it had been created again.
   */
  seenBefore(timeMs: number): string[] {
    return [...this.#seen]
      .filter(([, atMs]) => atMs < timeMs)
      .map(([name]) => this.#pathOf(name))
      .sort();
  }

  stop(): void {
    this.#listing?.cancel();
  }

  async #lookUp(): Promise<string[]> {
    const { watch } = this.#options;
    this.#listing ??= this.#env.timers.after(LISTING_DELAY_MS, () => {
      this.#isListingDue = true;
      watch();
    });
    const found: string[] = [];
    while (found.length < MAX_LOOKUPS) {
      const name = this.#nameOf(this.#latest + 1);
      if ((await this.#zk.run((session) => session.exists(this.#pathOf(name), watch))) === null) return found;
      this.#latest++;
      this.#seen.set(name, this.#env.clock.monotonicMs());
      found.push(name);
    }
    return found.concat(await this.#list());
  }

  async #list(): Promise<string[]> {
    const { path, prefix, watch } = this.#options;
    const wasDelayed = this.#listing !== undefined;
    this.#listing?.cancel();
    this.#listing = undefined;
    this.#isListingDue = false;
    const children = await this.#zk.run((session) => session.getChildren(path, watch));
    const names = children.filter((name) => name.startsWith(prefix));
    // If the queue was deleted and created again meanwhile, new notifications have the names of old ones.
    if (wasDelayed && !names.includes(this.#nameOf(this.#latest))) this.#seen.clear();
    const [seen, nowMs] = [this.#seen, this.#env.clock.monotonicMs()];
    this.#seen = new Map(names.map((name) => [name, seen.get(name) ?? nowMs]));
    const found = names.filter((name) => !seen.has(name)).sort();
    const numbers = found.map((name) => Number(name.slice(prefix.length)));
    this.#latest = numbers.findLast(Number.isSafeInteger) ?? this.#latest;
    return found;
  }

  #nameOf(sequence: number): string {
    return this.#options.prefix + String(sequence).padStart(SEQUENCE_DIGITS, '0');
  }

  #pathOf(name: string): string {
    return `${this.#options.path}/${name}`;
  }
}
