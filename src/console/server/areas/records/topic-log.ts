import { getOrPut } from '../../../../base/get-or-put.ts';
import { pause } from '../../../../base/pause.ts';
import { Cluster } from '../../../../clients/kafka/cluster/cluster.ts';
import type { ClusterOptions } from '../../../../clients/kafka/cluster/cluster-options.ts';
import type { AbortedTransaction } from '../../../../clients/kafka/consumer/fetch/aborted-transactions.ts';
import {
  EARLIEST_TIMESTAMP,
  findOffsets,
  LATEST_TIMESTAMP,
} from '../../../../clients/kafka/consumer/list-offsets.ts';
import { BrokerError, isRetriable, throwIfError } from '../../../../clients/kafka/kafka-error.ts';
import type { Env } from '../../../../env/env.ts';
import { ErrorCode } from '../../../../wire/kafka/errors.ts';
import { FetchRequest, FetchResponse } from '../../../../wire/kafka/messages/01-fetch.ts';
import type { Selection } from '../../../api/records.ts';
import { ConsoleError } from '../../console-error.ts';

const API = { request: FetchRequest, response: FetchResponse };
/** With isolation levels, and topics by name. */
const VERSIONS = { min: 4, max: 12 };
/** Of all brokers together. */
const MOST_FETCH_BYTES = 8 * 1024 * 1024;
/** A broker that has died stays the leader until its session has run out, and its machine may not even refuse. */
const CONNECT_MS = 3000;

export interface Want {
  readonly partition: number;
  readonly offset: number;
  readonly maxBytes: number;
}

export type Fetched =
  | { readonly bytes: Buffer; readonly aborted: readonly AbortedTransaction[] }
  /** There is nothing from the offset that was asked for to this one. */
  | { readonly emptyUntil: number };

export type Offsets = ReadonlyMap<number, number>;

/** Reads a topic at any offsets, for one call. A consumer reads ahead, and forwards alone. */
export class TopicLog {
  readonly env: Env;
  readonly topic: string;
  readonly signal: AbortSignal;
  private readonly cluster: Cluster;
  private readonly selection: Omit<Selection, 'filter'>;
  partitionCount = 0;
  /** Those of the selection whose leader answers. */
  partitions: readonly number[] = [];
  leaderless: readonly number[] = [];

  constructor(env: Env, options: ClusterOptions, selection: Omit<Selection, 'filter'>, signal: AbortSignal) {
    this.env = env;
    this.topic = selection.topic;
    this.signal = signal;
    this.selection = selection;
    this.cluster = new Cluster(env, { ...options, connectTimeoutMs: CONNECT_MS });
  }

  close(): void {
    this.cluster.close();
  }

  /** Finds out which partitions there are now. */
  async describe(): Promise<void> {
    const { cluster, topic, signal, env } = this;
    const beganMs = env.clock.monotonicMs();
    const metadata = await cluster.retry(() => cluster.askMetadata([topic], false), { signal });
    throwIfError(metadata.topicErrors.get(topic) ?? ErrorCode.NONE, `topic ${topic}`);
    const all = metadata.topics.get(topic)?.partitions.map(({ partition }) => partition) ?? [];
    const only = this.selection.partition;
    if (only !== undefined && only >= all.length)
      throw new ConsoleError('NO_PARTITION', `${topic} has the partitions 0 to ${all.length - 1}`, 404);
    const chosen = only === undefined ? all : [only];
    this.partitionCount = all.length;
    const leaderOf = (partition: number) => metadata.leaderOf(topic, partition)?.id;
    // Where a login is slow, the first has been.
    const patienceMs = CONNECT_MS + env.clock.monotonicMs() - beganMs;
    const living = await this.living(new Set(chosen.flatMap((one) => leaderOf(one) ?? [])), patienceMs);
    const isLed = (partition: number) => living.has(leaderOf(partition) ?? -1);
    this.partitions = chosen.filter(isLed);
    this.leaderless = chosen.filter((partition) => !isLed(partition));
  }

  /** It costs nothing where all live: the connections are those that are read by. */
  private async living(brokers: ReadonlySet<number>, patienceMs: number): Promise<ReadonlySet<number>> {
    const living = new Set<number>();
    const attempts = [...brokers].map((id) =>
      this.cluster.connectTo(id).then(
        () => living.add(id),
        (error: unknown) => isRetriable(error) || Promise.reject(error),
      ),
    );
    const over = new AbortController();
    const patience = pause(this.env.timers, patienceMs, over.signal);
    await Promise.race([Promise.all(attempts), patience]).finally(() => over.abort());
    return living;
  }

  starts(partitions = this.partitions): Promise<Offsets> {
    return this.offsetsAt(EARLIEST_TIMESTAMP, partitions);
  }

  ends(uncommitted = this.selection.uncommitted): Promise<Offsets> {
    return this.offsetsAt(LATEST_TIMESTAMP, this.partitions, uncommitted);
  }

  /** -1 where no record is as new. */
  async offsetsAt(timestamp: number, partitions = this.partitions, uncommitted = true): Promise<Offsets> {
    const { cluster, topic, signal } = this;
    const queries = partitions.map((partition) => ({ topic, partition, timestamp }));
    const isolation = uncommitted ? 'read_uncommitted' : 'read_committed';
    const found = await findOffsets(cluster, queries, isolation, { signal });
    return new Map(found.map(({ partition, offset }) => [partition, offset]));
  }

  /** The first partition of each leader gets a whole batch; others may get a part of one, or nothing. */
  fetch(wants: readonly Want[]): Promise<ReadonlyMap<number, Fetched>> {
    const { cluster, topic, signal } = this;
    let isRepeated = false;
    const attempt = async () => {
      const mayHaveMoved = isRepeated;
      isRepeated = true;
      if (mayHaveMoved) await cluster.askMetadata([topic], false);
      const byLeader = new Map<number, Want[]>();
      for (const want of wants) {
        const leader = cluster.metadata.leaderOf(topic, want.partition);
        if (leader === undefined)
          throw new BrokerError(ErrorCode.LEADER_NOT_AVAILABLE, `${topic}-${want.partition}`);
        getOrPut(byLeader, leader.id, () => []).push(want);
      }
      const maxBytes = Math.ceil(MOST_FETCH_BYTES / byLeader.size);
      const parts = await Promise.all([...byLeader].map(([id, own]) => this.fetchFrom(id, own, maxBytes)));
      return new Map(parts.flat());
    };
    return cluster.retry(attempt, { signal });
  }

  private async fetchFrom(leader: number, wants: readonly Want[], maxBytes: number) {
    const { cluster, topic, signal } = this;
    const { uncommitted } = this.selection;
    const partitions = wants.map(({ partition, offset, maxBytes }) => ({
      partition,
      fetchOffset: offset,
      partitionMaxBytes: maxBytes,
    }));
    const request = { maxWaitMs: 0, minBytes: 0, maxBytes, isolationLevel: uncommitted ? 0 : 1 };
    const response = await cluster.request(
      leader,
      API,
      { topics: [{ topic, partitions }], ...request },
      { signal, versions: VERSIONS },
    );
    throwIfError(response.errorCode, `fetch of ${topic}`);
    const isThrottled = response.throttleTimeMs > 0;
    if (isThrottled) await pause(this.env.timers, response.throttleTimeMs, signal);
    const answers = response.responses.flatMap((one) => one.partitions);
    const hasNothing = !isThrottled && answers.every(({ records }) => (records?.length ?? 0) === 0);
    const offsets = new Map(wants.map(({ partition, offset }) => [partition, offset]));
    const outside = answers.filter(({ errorCode }) => errorCode === ErrorCode.OFFSET_OUT_OF_RANGE);
    const starts = await this.starts(outside.map(({ partitionIndex }) => partitionIndex));
    return answers.map((answer): [number, Fetched] => {
      const { partitionIndex: partition, records, abortedTransactions } = answer;
      const offset = offsets.get(partition) ?? 0;
      const what = `${topic}-${partition} at offset ${offset}`;
      const start = starts.get(partition) ?? 0;
      // Retention has been faster.
      if (start > offset) return [partition, { emptyUntil: start }];
      throwIfError(answer.errorCode, what);
      const end = uncommitted ? answer.highWatermark : answer.lastStableOffset;
      // A new leader takes a moment to know how much is committed.
      if (offset >= end && !isThrottled) throw new BrokerError(ErrorCode.OFFSET_NOT_AVAILABLE, what);
      if (hasNothing) return [partition, { emptyUntil: end }];
      return [partition, { bytes: records ?? Buffer.alloc(0), aborted: abortedTransactions ?? [] }];
    });
  }
}
