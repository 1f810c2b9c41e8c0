import type { PatternEnv } from '../../../env/patterns.ts';
import type { ZooKeeperClient } from '../../zookeeper/core/zookeeper-client.ts';
import { ZooKeeperError } from '../../zookeeper/core/zookeeper-error.ts';
import type { BrokerPool } from '../cluster/broker-pool.ts';
import { BrokerRegistry } from './broker-registry.ts';
import { GroupRegistry } from './group-registry.ts';
import type { MessageStream } from './message-stream.ts';
import type { OwnedPartition } from './owned-partition.ts';
import { type FetchSettings, PartitionFetchers } from './partition-fetchers.ts';
import { checkStreamCount, streamCounts, threadNames } from './topic-selection.ts';
import type { Subscription } from './znodes.ts';

/**
 * Assigns a topic's sorted partitions to the sorted threads in contiguous ranges; the first threads take the
 * remainder. Every member computes the same result from the same znodes (`kafka.consumer.RangeAssignor` in
 * 0.8).
 */
export function assignRange(
  partitions: readonly number[],
  threads: readonly string[],
): ReadonlyMap<number, string> {
  const sorted = partitions.toSorted((a, b) => a - b);
  const consumers = threads.toSorted();
  const share = Math.floor(sorted.length / consumers.length);
  const extra = sorted.length % consumers.length;
  const owners = new Map<number, string>();
  for (const [position, consumer] of consumers.entries()) {
    const start = share * position + Math.min(position, extra);
    const end = start + share + (position < extra ? 1 : 0);
    for (const partition of sorted.slice(start, end)) owners.set(partition, consumer);
  }
  return owners;
}

interface MembershipContext {
  readonly env: PatternEnv;
  readonly pool: BrokerPool;
  readonly client: ZooKeeperClient;
  readonly settings: FetchSettings;
}

interface Member {
  readonly group: string;
  readonly consumerId: string;
  readonly subscription: Subscription;
  readonly autoCommit: boolean;
  /** The streams of a topic, in the order of their threads' numbers. */
  readonly streams: (topic: string) => readonly MessageStream[];
  /** Called when members, brokers or topics have changed since the last rebalance. */
  readonly onChange: () => void;
}

interface Share {
  readonly topic: string;
  readonly partition: number;
  readonly thread: string;
  readonly stream: MessageStream;
}

/** A group membership that lasts for one ZooKeeper session. */
export class GroupMembership {
  private readonly context: MembershipContext;
  private readonly member: Member;
  private readonly group: GroupRegistry;
  private readonly brokers: BrokerRegistry;
  private readonly fetchers: PartitionFetchers;
  /** By `topic partition thread`. */
  private readonly owned = new Map<string, OwnedPartition>();
  private committing: Promise<void> = Promise.resolve();
  private readonly onChange = (): void => this.member.onChange();

  constructor(context: MembershipContext, member: Member) {
    const { env, pool, client, settings } = context;
    this.context = context;
    this.member = member;
    this.group = new GroupRegistry(client, member.group);
    this.brokers = new BrokerRegistry(client);
    this.fetchers = new PartitionFetchers({ env, pool, registry: this.brokers, settings });
    this.fetchers.start();
  }

  /** Resolves to false if another session has registered this consumer id. */
  register(): Promise<boolean> {
    return this.group.register(this.member.consumerId, this.member.subscription);
  }

  /**
   * Computes the member's assignment, releases the partitions that are no longer in it and claims the new
   * ones. If another member still owns one of them, releases all partitions and resolves to false.
   */
  async rebalance(): Promise<boolean> {
    const shares = await this.shares();
    await this.giveUp([...this.owned.keys()].filter((key) => !shares.has(key)));
    const fresh: OwnedPartition[] = [];
    for (const [key, share] of shares) {
      if (this.owned.has(key)) continue;
      const { topic, partition, thread, stream } = share;
      if (!(await this.group.claim(topic, partition, thread))) {
        await this.giveUp([...this.owned.keys()]);
        return false;
      }
      const owned: OwnedPartition = {
        topic,
        partition,
        stream,
        fetchOffset: undefined,
        consumedOffset: undefined,
        committedOffset: undefined,
        isRevoked: false,
      };
      this.owned.set(key, owned);
      owned.committedOffset = await this.group.offset(topic, partition);
      owned.fetchOffset = owned.committedOffset;
      fresh.push(owned);
    }
    for (const owned of fresh) this.fetchers.add(owned);
    return true;
  }

  /** Calls run one after another, so that a later offset is not overtaken by an earlier one. */
  commit(): Promise<void> {
    const done = this.committing.then(() => this.commitConsumed([...this.owned.values()]));
    // The error goes to this caller only; the next commit runs regardless.
    this.committing = done.catch(() => undefined);
    return done;
  }

  onCapacity(): void {
    this.fetchers.onCapacity();
  }

  /** Stops fetching and releases all partitions. An expired session has already lost them. */
  async end(hasExpired: boolean): Promise<void> {
    this.fetchers.stop();
    for (const owned of this.owned.values()) owned.isRevoked = true;
    if (hasExpired) return;
    try {
      await this.giveUp([...this.owned.keys()]);
    } catch (error) {
      if (!(error instanceof ZooKeeperError)) throw error;
      this.context.env.log.warn('partitions could not be released', { error: error.message });
    }
  }

  /** Computes this member's range assignment, and watches the nodes that it depends on. */
  private async shares(): Promise<ReadonlyMap<string, Share>> {
    const { consumerId } = this.member;
    let members = await this.group.members(this.onChange);
    if (!members.has(consumerId)) {
      // The registration was deleted externally. The session is alive, or the read would have failed.
      await this.register();
      members = await this.group.members(this.onChange);
    }
    await this.brokers.brokers(this.onChange);
    const topics = await this.brokers.topics(this.onChange);
    const shares = new Map<string, Share>();
    const { compileRegExp } = this.context.env;
    for (const [topic, streamCount] of streamCounts(this.member.subscription, topics, compileRegExp)) {
      const partitions = await this.brokers.partitions(topic, this.onChange);
      let total = 0;
      const threads = [...members].flatMap(([id, subscription]) => {
        const count = streamCounts(subscription, topics, compileRegExp).get(topic) ?? 0;
        total += count;
        checkStreamCount(topic, total);
        return threadNames(id, count);
      });
      const own = threadNames(consumerId, streamCount);
      for (const [partition, thread] of assignRange(partitions, threads)) {
        const stream = this.member.streams(topic)[own.indexOf(thread)];
        if (stream !== undefined) {
          shares.set(`${topic} ${partition} ${thread}`, { topic, partition, thread, stream });
        }
      }
    }
    return shares;
  }

  private async giveUp(keys: readonly string[]): Promise<void> {
    const given = keys.flatMap((key) => this.owned.get(key) ?? []);
    for (const owned of given) owned.isRevoked = true;
    await this.committing;
    if (this.member.autoCommit) await this.commitConsumed(given);
    for (const key of keys) {
      const owned = this.owned.get(key);
      if (owned !== undefined) await this.group.release(owned.topic, owned.partition);
      this.owned.delete(key);
    }
  }

  private async commitConsumed(partitions: readonly OwnedPartition[]): Promise<void> {
    for (const owned of partitions) {
      const { topic, partition, consumedOffset } = owned;
      if (consumedOffset === undefined || consumedOffset === owned.committedOffset) continue;
      await this.group.commit(topic, partition, consumedOffset);
      owned.committedOffset = consumedOffset;
    }
  }
}
