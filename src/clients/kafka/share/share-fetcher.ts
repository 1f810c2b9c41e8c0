import { getOrPut } from '../../../base/collections.ts';
import { pause } from '../../../base/pause.ts';
import { warnOnce } from '../../../base/unknown-options.ts';
import { inBackground, type Timer } from '../../../env/timers.ts';
import { ErrorCode } from '../../../wire/kafka/errors.ts';
import { partitionRetryAtMs, retryBackoffOf } from '../cluster/backoff.ts';
import type { Cluster } from '../cluster/cluster.ts';
import type { TopicPartition } from '../cluster/cluster-metadata.ts';
import { BrokerError, KafkaError } from '../common/kafka-error.ts';
import type { Acknowledgements } from './acknowledgements.ts';
import type { AcquiredBatch } from './acquired-records.ts';
import { type Demand, ShareBroker, type ShareRequestSettings, STALE } from './share-broker.ts';
import { partitionKey, type SharePartition } from './share-partition.ts';

interface Failures {
  count: number;
  readonly sinceMs: number;
  /** Set while the partition is left out of fetches. */
  timer: Timer | undefined;
}

/** A partition fails persistently after this many errors in a row, over at least this long. */
const PERSISTENT_COUNT = 5;
const PERSISTENT_MS = 5000;

/** Leaves a partition out of fetches after an error. The broker responds to such a fetch at once, so retries need a backoff. */
class PartitionBackoffs {
  private readonly cluster: Cluster;
  private readonly onOver: () => void;
  private readonly failing = new Map<string, Failures>();

  constructor(cluster: Cluster, onOver: () => void) {
    this.cluster = cluster;
    this.onOver = onOver;
  }

  isWaiting(partition: SharePartition): boolean {
    return this.failing.size > 0 && this.failing.get(partitionKey(partition))?.timer !== undefined;
  }

  /** Records a failure. Returns true if the partition keeps failing. */
  failed(partition: SharePartition): boolean {
    const { env, settings } = this.cluster;
    const nowMs = env.clock.monotonicMs();
    const failures = getOrPut(
      this.failing,
      partitionKey(partition),
      (): Failures => ({ count: 0, sinceMs: nowMs, timer: undefined }),
    );
    const delayMs = retryBackoffOf(this.cluster, ++failures.count);
    const over = (): void => {
      failures.timer = undefined;
      this.onOver();
    };
    failures.timer?.cancel();
    failures.timer = env.timers.after(partitionRetryAtMs(nowMs, delayMs, settings) - nowMs, over, {
      inBackground: true,
    });
    return failures.count >= PERSISTENT_COUNT && nowMs - failures.sinceMs >= PERSISTENT_MS;
  }

  succeeded(partition: SharePartition): void {
    if (this.failing.size > 0) this.failing.delete(partitionKey(partition));
  }
}

/** Errors of a fetch that are retried, and reported only if they persist. */
const TRANSIENT: ReadonlySet<number> = new Set([
  ErrorCode.UNKNOWN_LEADER_EPOCH,
  ErrorCode.UNKNOWN_SERVER_ERROR,
]);

interface FetcherOptions extends ShareRequestSettings {
  /** This member's assigned partitions, by topic id. */
  readonly assignment: () => ReadonlyMap<string, readonly number[]>;
  /** The assignment follows a change of the subscription only with the next heartbeat. */
  readonly isSubscribed: (topic: string) => boolean;
  readonly onAcquired: (batch: AcquiredBatch) => void;
  /** Reports an error to the application. */
  readonly onError: (error: KafkaError) => void;
}

/**
 * Fetches from the leaders of the assigned partitions, and sends acknowledgements to the broker that
 * delivered the records (`ShareConsumeRequestManager` in 4.3). Each broker has one request in flight.
 * Acknowledgements are piggybacked on fetches, unless they are urgent or there is nothing to fetch.
 */
export class ShareFetcher {
  /** The record lock duration; undefined until a broker has reported it. */
  lockTimeoutMs: number | undefined;
  private readonly cluster: Cluster;
  private readonly options: FetcherOptions;
  private readonly brokers = new Map<number, ShareBroker>();
  /** Acknowledgements without a response yet. */
  private readonly outstanding = new Set<Acknowledgements>();
  private readonly backoffs: PartitionBackoffs;
  private demand: Demand | undefined;
  private isClosing = false;
  /** As of the last look at the assignment. */
  private readonly leaderless: TopicPartition[] = [];
  private refreshing = false;
  /** Metadata requests since the last fetch without an error and with all leaders known. */
  private refreshes = 0;
  private isLacking = false;
  /** With a record limit: the broker that was fetched from last. */
  private lastNodeId = -1;
  /** With a record limit: fetches since records last came. */
  private emptyFetches = 0;
  private readonly stopListening: () => void;

  constructor(cluster: Cluster, options: FetcherOptions) {
    this.cluster = cluster;
    this.options = options;
    cluster.spreadsLookups = true;
    this.backoffs = new PartitionBackoffs(cluster, () => this.pump());
    this.stopListening = cluster.onMetadata(() => this.pump());
  }

  /** Keeps fetching until records arrive or `unwant` is called. */
  want(demand: Demand): void {
    this.demand = demand;
    this.pump();
  }

  unwant(): void {
    this.demand = undefined;
  }

  /** Queues acknowledgements. Urgent ones do not wait for a fetch. */
  acknowledge(all: readonly Acknowledgements[], isUrgent: boolean): void {
    for (const acknowledgements of all) {
      this.outstanding.add(acknowledgements);
      void acknowledgements.settled.then(() => this.outstanding.delete(acknowledgements));
      const broker = this.brokers.get(acknowledgements.nodeId);
      if (broker === undefined)
        acknowledgements.settle(new BrokerError(ErrorCode.NOT_LEADER_OR_FOLLOWER, 'acknowledgement'));
      else broker.put(acknowledgements, isUrgent);
    }
    this.pump();
  }

  /**
   * Whether the share session in which records were acquired is still open. If not, other members may have
   * them.
   */
  holds({ nodeId, generation }: { readonly nodeId: number; readonly generation: number }): boolean {
    return this.brokers.get(nodeId)?.holds(generation) ?? false;
  }

  /** Acknowledgements that are queued or in flight. */
  get pending(): readonly Acknowledgements[] {
    return [...this.outstanding];
  }

  /** Starts the next request on every idle broker that needs one. */
  pump(): void {
    if (this.isClosing || this.cluster.isClosed) return;
    const wanted = this.wantedPartitions();
    for (const nodeId of wanted.keys()) this.broker(nodeId);
    const { demand } = this;
    const chosen = demand?.isRecordLimit === true ? this.choose([...wanted.keys()]) : undefined;
    for (const [nodeId, broker] of this.brokers) {
      const partitions = wanted.get(nodeId) ?? [];
      if (demand === undefined || partitions.length === 0) broker.next({ partitions, fetch: 'no' });
      else if (!demand.isRecordLimit) broker.next({ partitions, fetch: demand });
      else if (nodeId !== chosen) broker.next({ partitions, fetch: 'quiet' });
      else {
        // A fetch waits for records only if the latest fetches from the other brokers were empty too.
        const maxWaitMs = this.emptyFetches < wanted.size - 1 ? 0 : demand.maxWaitMs;
        broker.next({ partitions, fetch: { ...demand, maxWaitMs } });
        if (broker.demand === undefined) continue;
        this.lastNodeId = nodeId;
        this.emptyFetches++;
      }
    }
  }

  /** Sends the last acknowledgements and closes the sessions, which releases all unacknowledged records. */
  async close(): Promise<void> {
    this.isClosing = true;
    this.stopListening();
    await Promise.all([...this.brokers.values()].map((broker) => broker.close()));
    for (const acknowledgements of this.outstanding) {
      acknowledgements.settle(new KafkaError('CLOSED', 'the share consumer is closed'));
    }
  }

  private broker(nodeId: number): ShareBroker {
    return getOrPut(this.brokers, nodeId, () => {
      return new ShareBroker(this.cluster, nodeId, this.options, {
        onAcquired: (batch) => this.acquired(batch),
        onLockTimeout: (lockTimeoutMs) => {
          this.lockTimeoutMs = lockTimeoutMs;
        },
        onError: this.options.onError,
        onPartition: (partition, error) => this.fetched(partition, error),
        onStale: () => void this.refresh(),
        onIdle: () => this.pump(),
      });
    });
  }

  private acquired(batch: AcquiredBatch): void {
    this.demand = undefined;
    this.emptyFetches = 0;
    this.options.onAcquired(batch);
  }

  private fetched(partition: SharePartition, error: BrokerError | undefined): void {
    if (error === undefined) {
      this.backoffs.succeeded(partition);
      if (!this.isLacking) this.refreshes = 0;
      return;
    }
    const isPersistent = this.backoffs.failed(partition);
    if (STALE.has(error.errorCode)) void this.refresh();
    else if (isPersistent || !TRANSIENT.has(error.errorCode)) this.options.onError(error);
    else warnOnce(this.cluster.env.log, `a share fetch failed and is retried: ${error.message}`);
  }

  /** The assigned partitions whose leader is known, by leader. */
  private wantedPartitions(): Map<number, SharePartition[]> {
    const { metadata } = this.cluster;
    const wanted = new Map<number, SharePartition[]>();
    this.isLacking = false;
    this.leaderless.length = 0;
    for (const [topicId, partitions] of this.options.assignment()) {
      const topic = metadata.topicName(topicId);
      if (topic !== undefined && !this.options.isSubscribed(topic)) continue;
      for (const partition of partitions) {
        const leader = topic === undefined ? undefined : metadata.leaderOf(topic, partition);
        if (topic === undefined || leader === undefined) {
          this.isLacking = true;
          if (topic !== undefined) this.leaderless.push({ topic, partition });
        } else if (!this.backoffs.isWaiting({ topicId, topic, partition }))
          getOrPut(wanted, leader.id, () => []).push({ topicId, topic, partition });
      }
    }
    if (this.isLacking && this.demand !== undefined) void this.refresh();
    return wanted;
  }

  /** The next broker in turn; none while a fetch for records is in flight. */
  private choose(nodeIds: readonly number[]): number | undefined {
    for (const broker of this.brokers.values()) if (broker.demand !== undefined) return undefined;
    const sorted = nodeIds.toSorted((a, b) => a - b);
    const inTurn = [...sorted.filter((id) => id > this.lastNodeId), ...sorted];
    // A broker that backs off after an error does not hold up the others.
    return inTurn.find((id) => this.brokers.get(id)?.isResting !== true);
  }

  /** Refreshes the metadata after a backoff, then resumes fetching. */
  private async refresh(): Promise<void> {
    if (this.refreshing || this.isClosing) return;
    this.refreshing = true;
    try {
      await pause(inBackground(this.cluster.env.timers), retryBackoffOf(this.cluster, ++this.refreshes));
      if (!this.isClosing) await this.cluster.retry(() => this.cluster.refresh());
      this.cluster.missingLeaders.check(this.leaderless);
    } catch (error) {
      if (!(error instanceof KafkaError)) throw error;
      if (!this.isClosing) this.options.onError(error);
    } finally {
      this.refreshing = false;
    }
    // The metadata may still lack a leader.
    this.pump();
  }
}
