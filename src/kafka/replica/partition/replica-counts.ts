import { ErrorCode } from '../../../wire/kafka/errors.ts';

/** What has come to one topic on this broker, and gone from it. */
export class TopicTraffic {
  messagesIn = 0;
  bytesIn = 0;
  bytesOut = 0;
  bytesRejected = 0;
  produces = 0;
  failedProduces = 0;
  fetches = 0;
  failedFetches = 0;

  /** Counts as `ReplicaManager.appendToLocalLog` (3.9) does, which holds some errors to be no failures. */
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

/** What the replicas of a broker count for its metrics. */
export class ReplicaCounts {
  isrShrinks = 0;
  isrExpands = 0;
  failedIsrUpdates = 0;
  replicationBytesIn = 0;
  replicationBytesOut = 0;
  /** Of topics that have replicas here: what clients ask for makes no entry. */
  readonly topics = new Map<string, TopicTraffic>();
  /** Of topics that are gone, so that the sum of all never falls. */
  readonly retired = new TopicTraffic();

  /** For a replica, which keeps it. */
  trafficOf(topic: string): TopicTraffic {
    const traffic = this.topics.get(topic) ?? new TopicTraffic();
    this.topics.set(topic, traffic);
    return traffic;
  }

  /** One partition of a Fetch has its answer. */
  fetched(topic: string, { error, bytes }: { error: ErrorCode; bytes: number }, byFollower: boolean): void {
    const traffic = this.topics.get(topic);
    if (traffic === undefined) return;
    traffic.fetches += 1;
    if (error === ErrorCode.CORRUPT_MESSAGE || error === ErrorCode.UNKNOWN_SERVER_ERROR)
      traffic.failedFetches += 1;
    if (byFollower) this.replicationBytesOut += bytes;
    else traffic.bytesOut += bytes;
  }

  /** Forgets the topics that none of these replicas is of. */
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
