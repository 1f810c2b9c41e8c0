import { javaAbs, javaStringHash } from '../../../base/java-hash.ts';
import type { Env } from '../../../env/env.ts';
import { type TopicPartition, topicPartitionKey } from '../../../wire/kafka/topic-partition.ts';
import type { Broker } from '../../metadata/model.ts';
import type { FetcherSettings } from './fetcher-settings.ts';
import type { FollowedPartition } from './followed-partition.ts';
import type { LeaderPort } from './leader-port.ts';
import { ReplicaFetcher } from './replica-fetcher.ts';

export interface FetchersOptions extends FetcherSettings {
  /** The current `num.replica.fetchers`: fetchers per leader. */
  readonly fetchersPerLeader: () => number;
  /** Creates a dedicated connection to a broker. The address is looked up on every connect. */
  readonly connect: (leaderId: number, slot: number) => LeaderPort;
}

/** How far a replica was behind its leader's high watermark at the last fetch response. */
export interface FollowerLag {
  readonly leaderId: number;
  readonly slot: number;
  readonly topicPartition: TopicPartition;
  readonly lag: number;
}

interface Place {
  readonly leaderId: number;
  readonly slot: number;
  readonly fetcher: ReplicaFetcher;
}

/** Assigns followed partitions to the broker's fetchers (Apache's ReplicaFetcherManager). */
export class Fetchers {
  private readonly env: Env;
  private readonly options: FetchersOptions;
  /** By leader and slot. */
  private readonly fetchers = new Map<string, Place>();
  /** By partition. */
  private readonly places = new Map<string, Place>();
  private closed = false;

  constructor(env: Env, options: FetchersOptions) {
    this.env = env;
    this.options = options;
  }

  get size(): number {
    return this.fetchers.size;
  }

  *lags(): Iterable<FollowerLag> {
    for (const { leaderId, slot, fetcher } of this.fetchers.values()) {
      for (const { partition, lag } of fetcher.followed()) {
        if (lag !== undefined) yield { leaderId, slot, topicPartition: partition.topicPartition, lag };
      }
    }
  }

  /** Starts following a partition's leader, replacing any previous one. */
  follow(leaderId: number, followed: FollowedPartition): void {
    if (this.closed) return;
    const { topicPartition } = followed.partition;
    const key = topicPartitionKey(topicPartition);
    const place = this.placeFor(leaderId, topicPartition);
    const before = this.places.get(key);
    if (before !== undefined && before !== place) before.fetcher.remove(key);
    this.places.set(key, place);
    place.fetcher.add(followed);
  }

  /** See {@link ReplicaFetcher.activate}. */
  activate(key: string): void {
    this.places.get(key)?.fetcher.activate(key);
  }

  unfollow(key: string): void {
    this.places.get(key)?.fetcher.remove(key);
    this.places.delete(key);
  }

  /** Called when a broker starts, restarts or changes its address. */
  brokerChanged(brokerId: number): void {
    for (const { leaderId, fetcher } of this.fetchers.values())
      if (leaderId === brokerId) fetcher.skipBackoff();
  }

  /** Closes the fetchers that have no partitions. */
  closeIdle(): void {
    for (const [name, { fetcher }] of this.fetchers) {
      if (fetcher.size > 0) continue;
      fetcher.close();
      this.fetchers.delete(name);
    }
  }

  /** Redistributes the partitions after `num.replica.fetchers` changes. */
  resize(): void {
    const all = [...this.fetchers.values()].flatMap(({ leaderId, fetcher }) =>
      fetcher.followed().map((followed) => ({ leaderId, followed })),
    );
    for (const { leaderId, followed } of all) this.follow(leaderId, followed);
    this.closeIdle();
  }

  close(): void {
    this.closed = true;
    for (const { fetcher } of this.fetchers.values()) fetcher.close();
    this.fetchers.clear();
    this.places.clear();
  }

  private placeFor(leaderId: number, topicPartition: TopicPartition): Place {
    const slot = slotOf(topicPartition, this.options.fetchersPerLeader());
    const name = `${leaderId}:${slot}`;
    const known = this.fetchers.get(name);
    if (known !== undefined) return known;
    const port = this.options.connect(leaderId, slot);
    const place = { leaderId, slot, fetcher: new ReplicaFetcher(this.env, this.options, leaderId, port) };
    this.fetchers.set(name, place);
    return place;
  }
}

/** Same as Apache's `AbstractFetcherManager.getFetcherId`. */
function slotOf({ topic, partition }: TopicPartition, count: number): number {
  return javaAbs((Math.imul(31, javaStringHash(topic)) + partition) | 0) % count;
}

/** Whether a broker is new, restarted or at a new address, so that connecting may now succeed. */
export function isElsewhere(broker: Broker, before: Broker | undefined): boolean {
  const addresses = ({ endpoints }: Broker) => endpoints.map(({ host, port }) => `${host}:${port}`).join();
  return before === undefined || before.epoch !== broker.epoch || addresses(before) !== addresses(broker);
}
