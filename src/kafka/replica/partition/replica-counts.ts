import { ErrorCode } from '../../../wire/kafka/errors.ts';

/** Traffic counters of one topic on this broker. */
export class TopicTraffic {
  messagesIn = 0;
  bytesIn = 0;
  bytesOut = 0;
  bytesRejected = 0;
  produces = 0;
  failedProduces = 0;
  fetches = 0;
  failedFetches = 0;

  /**
   * Counts like Apache's `ReplicaManager.appendToLocalLog` (3.9), which does not count some errors as
   * failures.
   */
  appended(bytes: number, result: { error: ErrorCode; baseOffset: number; nextOffset: number }): void {
    const { error } = result;
    this.produces += 1;
    if (error === ErrorCode.NONE) {
      this.bytesIn += bytes;
      this.messagesIn += result.nextOffset - result.baseOffset;
    } else if (error === ErrorCode.MESSAGE_TOO_LARGE || error === ErrorCode.RECORD_LIST_TOO_LARGE) {
      this.bytesRejected += bytes;
    } else if (!NO_FAILURES_OF_APPENDS.has(error)) this.failedProduces += 1;
  }

  add(other: TopicTraffic): void {
    for (const name of Object.keys(other) as TrafficCount[]) this[name] += other[name];
  }
}

export type TrafficCount = Exclude<keyof TopicTraffic, 'add' | 'appended'>;

const NO_FAILURES_OF_APPENDS: ReadonlySet<ErrorCode> = new Set([
  ErrorCode.NOT_LEADER_OR_FOLLOWER,
  ErrorCode.CORRUPT_MESSAGE,
  ErrorCode.KAFKA_STORAGE_ERROR,
]);

/** Replication and traffic counters for the broker's metrics. */
export class ReplicaCounts {
  isrShrinks = 0;
  isrExpands = 0;
  failedIsrUpdates = 0;
  replicationBytesIn = 0;
  replicationBytesOut = 0;
  /** Only topics with replicas on this broker, so client requests cannot create entries. */
  readonly topics = new Map<string, TopicTraffic>();
  /** The totals of removed topics, so that the overall sums never decrease. */
  readonly retired = new TopicTraffic();

  /** Returns a topic's counters, for a replica to keep. */
  trafficOf(topic: string): TopicTraffic {
    const traffic = this.topics.get(topic) ?? new TopicTraffic();
    this.topics.set(topic, traffic);
    return traffic;
  }

  /** Counts one partition of a Fetch response. */
  fetched(topic: string, { error, bytes }: { error: ErrorCode; bytes: number }, byFollower: boolean): void {
    const traffic = this.topics.get(topic);
    if (traffic === undefined) return;
    traffic.fetches += 1;
    if (error === ErrorCode.CORRUPT_MESSAGE || error === ErrorCode.UNKNOWN_SERVER_ERROR)
      traffic.failedFetches += 1;
    if (byFollower) this.replicationBytesOut += bytes;
    else traffic.bytesOut += bytes;
  }

  /** Drops the counters of topics that have none of these replicas. */
  keepOnly(replicas: Iterable<{ readonly traffic: TopicTraffic }>): void {
    const kept = new Set<TopicTraffic>();
    for (const { traffic } of replicas) kept.add(traffic);
    for (const [topic, traffic] of this.topics) {
      if (kept.has(traffic)) continue;
      this.retired.add(traffic);
      this.topics.delete(topic);
    }
  }
}
